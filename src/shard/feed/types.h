// Feed: the changes of a bucket as rows of the shard, for clients that follow them.
//
// Apply writes an event for each change of a followed bucket, in the batch that makes the change.
// So changes and events match one to one, all replicas have the same events in the same order, and
// snapshots include them. A bucket that is not followed has no events.
//
// A notice is an event without a change: it tells what has become of a version in a tier, or at a
// destination of replication. Only webhooks and brokers get notices.
//
// An event is identified by the index of its entry and its position among that entry's events. A
// reader's cursor is an index: it has seen all entries up to that one. BucketRow::feed says from
// which index on the events are complete. TrimFeed removes older ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "shard/features.h"
#include "shard/time/eras.h"
#include "shard/txn/types.h"
#include "shard/types.h"

namespace drumlin::shard {

// The object that was there before a change.
struct FormerObject {
  uint64_t version = 0;
  uint64_t id = 0;  // as ObjectRecord::id
  std::string etag;
  uint64_t size = 0;
  std::string source_id = {};
  bool operator==(const FormerObject&) const = default;
  void fields(auto& a) {
    a(version, id, etag, size);
    a.added(1, source_id, kImports);
  }
};

// Marks an event that a consumer group had set aside, and gets again (consumers/types.h).
struct Resent {
  std::string consumer;  // no other reader gets the event
  WallTime time{};       // of the change; Event::time says when it was resent
  bool operator==(const Resent&) const = default;
  void fields(auto& a) { a(consumer, time); }
};

// Names an event of a shard in all histories (time/eras.h), and at both sites.
struct EventOrigin {
  uint64_t version = 0;  // of the entry that has recorded it first; 0: not known
  uint32_t number = 0;   // among the events of that entry
  bool early = false;    // a standby has got it before the events of some earlier entries
  bool operator==(const EventOrigin&) const = default;
  void fields(auto& a) { a(version, number, early); }
};

struct NoticeDetails {
  std::string remote;         // the tier, or the destination
  WallTime restored_until{};  // of a restore
  bool operator==(const NoticeDetails&) const = default;
  void fields(auto& a) { a(remote, restored_until); }
};

// Stored.
struct Event {
  enum class What : uint8_t {
    kWritten = 1,    // created, or overwritten
    kDescribed = 2,  // other metadata for the same bytes
    kTagged = 3,
    kAclSet = 4,
    kLockSet = 5,         // retention or legal hold
    kDeleted = 6,         // in a bucket with versions by a delete marker
    kVersionDeleted = 7,  // one version, permanently
    // Notices.
    kTransitioned = 8,
    kRestoreBegun = 9,
    kRestored = 10,
    kRestoreEnded = 11,  // the restored copy is released
    kCopied = 12,        // a destination has accepted the version, or its new tags or lock
    kCopyFailed = 13,
  };
  What what = What::kWritten;
  Author by;
  std::string key;
  uint64_t version = 0;               // as ObjectRecord::version; of a delete: that of its entry
  std::optional<NamedVersion> named;  // if the bucket has versions
  std::string etag;                   // of the object; empty if it was deleted
  uint64_t size = 0;
  WallTime time{};
  std::string transaction;  // the events of a transaction have its id, in all shards
  std::optional<FormerObject> before;
  uint64_t serial = 0;  // counts the events of the partition while it has consumers; else 0
  // For backups: the version or delete marker as the change left it. After kVersionDeleted, the
  // version that became the present object.
  std::optional<ObjectRecord> image = {};
  // For readers that keep a transaction together: all its participants, and Locks::oldest() of this
  // shard before the entry.
  std::vector<PreparedAt> prepared = {};
  uint64_t open = 0;
  // Of the object, as in its attributes. Not in namespaces.
  std::string content_type = {};
  Pairs user = {};
  // Only in namespaces: the value, if the record has it, and created_of() the key that was written,
  // described or deleted. 0: unknown.
  std::optional<std::string> value = {};
  uint64_t created = 0;
  std::optional<Resent> resent = {};
  std::optional<BodyId> extended = {};  // with `image`: as Change::extended
  EventOrigin origin = {};
  bool untagged = false;  // kTagged: no tags are left
  NoticeDetails notice = {};
  bool operator==(const Event&) const = default;

  bool is_notice() const { return what >= What::kTransitioned; }
  void fields(auto& a) {
    a(what, by, key, version, named, etag, size, time, transaction, before);
    a.added(1, serial, kCapture);
    a.added(2, image, kCapture);
    a.added(3, prepared, kCapture);
    a.added(4, open, kCapture);
    a.added(5, content_type, kEventDetails);
    a.added(6, user, kEventDetails);
    a.added(7, value, kKeyPrimitives);
    a.added(8, created, kKeyPrimitives);
    a.added(9, resent, kKeyPrimitives);
    a.added(10, extended, kAppends);
    a.added(11, origin, kEventOrigins);
    a.added(12, untagged, kNotices);
    a.added(13, notice, kNotices);
  }
};
constexpr bool is_valid(Event::What what) {
  return what >= Event::What::kWritten && what <= Event::What::kCopyFailed;
}

// Removes the oldest events while they are older than `before`, or the rest has more than
// `max_bytes`. kCut: there are more to remove. All events of a bucket that is gone are removed.
// Events that a consumer has not acknowledged stay until the rest has more than `consumer_bytes`.
struct TrimFeed {
  static constexpr CommandTraits kTraits{"TrimFeed",      kChangeFeeds,       Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  WallTime before{};
  uint64_t max_bytes = 0;
  uint64_t consumer_bytes = 0;
  void fields(auto& a) {
    a(bucket, incarnation, before, max_bytes);
    a.added(1, consumer_bytes, kCapture);
  }
};

// Limits on the age and size of the events in a partition.
struct FeedLimits {
  Duration age = 24h;
  uint64_t bytes = 64u << 20;
  uint64_t consumer_bytes = 1u << 30;  // while a consumer has not acknowledged them
  uint64_t held_bytes = 4ull << 30;    // of bodies held for backups (backups/types.h)
  uint64_t site_bytes = 256U << 20U;   // of a shard's site feed (site/feed.h)
};

// Query: the events of entries after `after`, in order. An entry's events are never split between
// two answers. A deleted bucket can be queried until its events are removed.
struct ReadFeed {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t after = 0;
  uint32_t limit = 0;  // 0: no events, only the rest of the answer
  std::string prefix;  // of keys
  // The node that the leader notifies, once, of the next event after this answer; 0: none. Such a
  // query is not linearizable: the answer may lack what a newer leader has written.
  uint64_t tell = 0;
  void fields(auto& a) { a(bucket, incarnation, after, limit, prefix, tell); }
};
struct ReadFeedReply {
  struct Item {
    uint64_t index = 0;
    Event event;
    void fields(auto& a) { a(index, event); }
  };
  // kAborted with kStaleBucket: the partition knows another incarnation. kUnsupported: the shard
  // has not reached the feature level. kOk with kRowClosed: the bucket was deleted.
  Code code = Code::kOk;
  Detail detail = Detail::kNone;
  bool records = false;  // events are being recorded now
  uint64_t since = 0;    // as FeedState::since
  uint64_t through = 0;  // the answer covers all entries up to this one
  bool more = false;     // there are later events already
  std::vector<Item> items;
  // Transactions that were prepared before this entry had ended at `through`. 0: all had.
  uint64_t open = 0;
  Eras eras = {};  // from `after` on; with a limit of 0 the present one
  void fields(auto& a) {
    a(code, detail, records, since, through, more, items);
    a.added(1, open, kCapture);
    a.added(2, eras.each, kVersionsAfterRestore);
  }
};
inline constexpr uint32_t kMaxEvents = 1000;         // per answer; its last entry may exceed it
inline constexpr size_t kMaxEventBytes = 512 << 10;  // the same

std::string encode(const ReadFeedReply& reply);
// kCorrupt, kUnsupported.
Result<ReadFeedReply> decode_read_feed_reply(std::string_view bytes);

}  // namespace drumlin::shard
