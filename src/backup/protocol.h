// What the programs that save and restore a cluster ask of a node.
//
// A backup is a scan that may be inconsistent, and a log of changes that makes it consistent:
//
//   Enrol        the backup becomes a consumer of a bucket (shard/backups/types.h)
//   Scan         copies all versions, while clients write
//   TakeCut      a position in the log of every shard, all of one moment (router/cut)
//   ReadLog      copies the changes from the enrolment, or the last cut, up to this cut
//   Confirm      the partitions may forget these changes
//
// Encrypted objects travel as they are stored. Every request may be sent again, to any node.
// kAborted: the cluster does not have what this backup needs any more; it must enrol again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "base/one_of.h"
#include "shard/consumers/types.h"
#include "shard/txn/types.h"
#include "shard/users/types.h"

namespace drumlin::backup {

struct Nothing {};

struct Partition {
  std::string bucket;
  uint64_t incarnation = 0;
  uint32_t number = 0;
  void fields(auto& a) { a(bucket, incarnation, number); }
};

// A version of a key as a scan found it, or a change of one.
struct Version {
  enum class What : uint8_t { kObject = 0, kMarker = 1, kDescribed = 2, kRemoved = 3 };
  What what = What::kObject;
  std::string key;
  shard::ObjectRecord object;                 // kRemoved: only `id`
  std::string body = {};                      // kObject: if it is inline
  std::vector<shard::ObjectPart> parts = {};  // else
  // Of a change:
  WallTime time{};
  uint64_t serial = 0;     // shard::Event::serial
  std::string batch = {};  // changes that were made together have the same one
  std::string lost = {};   // kObject: why the cluster could not give its bytes; empty: it could
  // After appends: `parts` has only the new ones, which follow those of the key's version with this
  // body.
  std::optional<shard::BodyId> extends = {};
  void fields(auto& a) {
    a(what, key, object, body, parts, time, serial, batch);
    a.required(128, "lost bodies", lost);
    a.required(129, "appended parts", extends);
  }
};

// For operators: its key and date.
std::string describe(const Version& version);
// The result of reading the version's body. A failure names the version.
Status explain_read_error(const Version& version, const Status& read);

struct Cut {
  WallTime time{};
  std::vector<uint64_t> applied;  // by shard, as shard::LogPosition
  std::vector<uint64_t> settled;
  std::vector<shard::BucketRecord> buckets;
  shard::GetUsersReply users;
  // The shards in which transactions of the cut may finish after it: see ReadLog::cut.
  std::vector<uint32_t> open = {};
  uint32_t shards = 0;  // of the cluster, with TakeCut::only_catalogue
  // Only while a jump of the clocks leaves in doubt that `time` has come: the earliest it can be.
  std::optional<WallTime> earliest = {};
  void fields(auto& a) {
    a(time, applied, settled, buckets, users);
    a.added(1, open);
    a.added(2, shards);
    a.added(3, earliest);
  }
};
struct TakeCut {
  using Answer = Cut;
  bool only_catalogue = false;  // no positions, and no write is held back
  bool takes_open = false;      // the sender knows Cut::open, and so a short cut will do
  void fields(auto& a) {
    a(only_catalogue);
    a.added(1, takes_open);
  }
};

struct Enrolment {
  uint64_t id = 0;                         // of the consumer
  std::vector<shard::FeedCursor> cursors;  // by partition
  void fields(auto& a) { a(id, cursors); }
};
// Ends an earlier enrolment of the same backup.
struct Enrol {
  using Answer = Enrolment;
  std::string bucket;
  uint64_t incarnation = 0;
  std::string backup;
  void fields(auto& a) { a(bucket, incarnation, backup); }
};
struct Withdraw {
  using Answer = Nothing;
  std::string bucket;
  std::string backup;
  void fields(auto& a) { a(bucket, backup); }
};

struct Scanned {
  std::vector<Version> versions;
  std::string last_key;  // empty: the scan has ended
  uint64_t last_rank = 0;
  void fields(auto& a) { a(versions, last_key, last_rank); }
};
struct Scan {
  using Answer = Scanned;
  Partition partition;
  std::string after_key = {};
  uint64_t after_rank = 0;
  bool takes_lost = false;  // knows Version::lost; else a damaged body fails the request
  void fields(auto& a) {
    a(partition, after_key, after_rank);
    a.added(1, takes_lost);
  }
};

struct Logged {
  std::vector<Version> changes;  // none: the cut is reached
  shard::FeedCursor through;
  void fields(auto& a) { a(changes, through); }
};
struct ReadLog {
  using Answer = Logged;
  Partition partition;
  std::string backup;
  uint64_t id = 0;  // Enrolment::id
  shard::FeedCursor after;
  uint64_t until = 0;       // Cut::applied
  bool takes_lost = false;  // as in Scan
  // The backup has all bodies that entries after this one have made, so Version::extends may name
  // them. Nothing: every change comes with all its parts.
  std::optional<uint64_t> has_bodies_after = {};
  std::vector<std::string> except_keys = {};  // ascending
  // Cut::applied: asks for the changes after `until` that finish transactions of the cut. The next
  // cut has them again, so the backup's own cursor does not pass them.
  std::vector<uint64_t> cut = {};
  void fields(auto& a) {
    a(partition, backup, id, after, until);
    a.added(1, takes_lost);
    a.added(2, has_bodies_after);
    a.added(3, except_keys);
    a.required(128, "late transactions", cut);
  }
};

struct Chunk {
  std::string bytes;
  void fields(auto& a) { a(bytes); }
};
// kCorrupt: the cluster has lost it.
struct ReadChunk {
  using Answer = Chunk;
  Partition partition;
  uint64_t body = 0;
  uint32_t number = 0;
  uint64_t size = 0;
  void fields(auto& a) { a(partition, body, number, size); }
};

struct Confirm {
  using Answer = Nothing;
  Partition partition;
  std::string backup;
  uint64_t id = 0;
  shard::FeedCursor through;
  uint64_t settled = 0;
  void fields(auto& a) { a(partition, backup, id, through, settled); }
};

// -- Restoring. kFailedPrecondition: it would overwrite something.

// This item of a bucket's configuration names the restore that fills it, followed by kRestored when
// that has ended.
inline constexpr std::string_view kRestoreItem = "restore";
inline constexpr std::string_view kRestored = " done";

struct WriteUsers {
  using Answer = Nothing;
  shard::GetUsersReply table;
  void fields(auto& a) { a(table); }
};

// Creates the bucket with owner and versioning, or accepts one that is empty or of the same
// restore.
struct BeginBucket {
  using Answer = shard::BucketRecord;
  shard::BucketRecord bucket;
  std::string restore;
  void fields(auto& a) { a(bucket, restore); }
};
struct SetItem {
  using Answer = Nothing;
  std::string bucket;
  std::string item;
  std::string value;
  void fields(auto& a) { a(bucket, item, value); }
};

struct Draft {
  uint64_t body = 0;
  void fields(auto& a) { a(body); }
};
struct BeginDraft {
  using Answer = Draft;
  Partition partition;
  void fields(auto& a) { a(partition); }
};
struct WriteChunk {
  using Answer = Nothing;
  Partition partition;
  uint64_t body = 0;
  uint32_t number = 0;
  std::string label;  // see kv::Batch
  std::string bytes;
  uint32_t chunk_bytes = 0;  // of the body; 0 from earlier releases
  void fields(auto& a) {
    a(partition, body, number, label, bytes);
    a.added(1, chunk_bytes);
  }
};
struct FinishDraft {
  using Answer = Nothing;
  Partition partition;
  shard::LargeBody body;
  void fields(auto& a) { a(partition, body); }
};

// Versions that the partition has already are skipped. kAborted: a draft is gone.
struct WriteVersions {
  using Answer = Nothing;
  struct Item {
    Version version;                       // kObject or kMarker
    std::vector<shard::LargePiece> large;  // instead of its parts
    std::optional<uint64_t> extends = {};  // as in shard::Operation
    void fields(auto& a) {
      a(version, large);
      a.required(128, "appended parts", extends);
    }
  };
  Partition partition;
  std::vector<Item> items;  // those of a key oldest first
  void fields(auto& a) { a(partition, items); }
};

// The index is the kind on the wire: append only.
using Request = OneOf<TakeCut, Enrol, Withdraw, Scan, ReadLog, ReadChunk, Confirm, WriteUsers,
                      BeginBucket, SetItem, BeginDraft, WriteChunk, FinishDraft, WriteVersions>;

std::string encode(const Request& request);
// kInvalidArgument.
Result<Request> decode_request(std::string_view bytes);

}  // namespace drumlin::backup
