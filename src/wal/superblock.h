// Superblock: who this disk is. Four copies in one file, as in TigerBeetle's data_file.md: a read
// needs two equal copies, since a single newest one may be a write in flight or a misdirected read.
//
// File `superblock` (little-endian): copy i lies at i * 64 KiB:
//   0 "DrSB"  4 crc32c of [8, 32 + length)  8 u32 version (2 to 4)  12 u32 copy (0..3)  16 u64 sequence
//  24 u32 length of the payload  28 u32 zero  32 payload, see superblock.cpp
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "observe/observer.h"
#include "runtime/runtime.h"

namespace drumlin::wal {

// Entries of a group's log that this disk has lost, or may have: see raft::Damage.
struct Loss {
  // The numbers are stored. Releases up to 0.2.0 read all but 0 as kHole, and know kNewDisk and
  // kSetAside by the two texts below in `where`.
  enum class Cause : uint8_t {
    kTornTail = 0,
    kHole = 1,
    kNewDisk = 2,
    kSetAside = 3,  // nothing is lost here, but the copy takes no part
    kGivenUp = 4,   // by an operator, after it was set aside
  };
  static constexpr const char* kNewDiskText = "the node's disk was replaced";
  static constexpr const char* kSetAsideText =
      "its copy is set aside: the leader contradicts committed entries";

  uint64_t mark = 0;
  Cause cause = Cause::kTornTail;
  Term known_term;  // these two are the bound
  LogIndex known_index;
  std::string where;  // for people: file and offset. Not stored if the superblock is full
  bool operator==(const Loss&) const = default;
};

// A peer's disk, as it was when we last wrote down something of it. What it has promised it has promised
// in a life that was at least so far.
struct LastSeen {
  uint64_t incarnation = 0;
  uint64_t boot = 0;
  uint64_t run = 0;    // drawn by the process of that boot
  uint64_t lsn = 0;    // its log was durable up to here
  uint64_t votes = 0;  // HardStateStore::changes()
  bool operator==(const LastSeen&) const = default;
  void fields(auto& a) { a(incarnation, boot, run, lsn, votes); }
};

// A disk that a peer has lost, as an operator says: see node/recovery/replacement.h. It must never take part again.
struct Retired {
  uint64_t incarnation = 0;
  uint64_t boot = 0;  // the last that we have met; 0: none
  bool operator==(const Retired&) const = default;
  void fields(auto& a) { a(incarnation, boot); }
};

struct Superblock {
  std::array<unsigned char, 16> cluster_id{};
  NodeId node;
  uint64_t incarnation = 0;   // of this node; a re-formatted disk gets a new one
  uint64_t boot_counter = 0;  // starts of the process
  // What the process of each boot has drawn: the last one, the one before it, and so on.
  static constexpr size_t kRuns = 64;
  std::vector<uint64_t> runs;
  std::string boot_id;  // Runtime::boot_id() of the last start
  bool clean = false;   // stopped in order since
  // Only with `clean`: the kv had then applied the log of every shard to its end.
  bool all_applied = false;
  // The log may lack what was acknowledged, unless `clean`: since then a start had another SyncPolicy than kAlways.
  bool loose = false;
  bool admitted = false;  // the cluster has accepted this node
  // A peer has proven that this disk has forgotten what it promised: it must not be used any more. Its words.
  std::string outdated;
  std::string shard_table;  // opaque
  std::string kv_engine;
  std::map<NodeId, LastSeen> peers;
  std::map<GroupId, Loss> losses;                  // not made good so far
  bool kv_damaged = false;                         // the next start must set the kv aside
  std::map<NodeId, std::vector<Retired>> retired;  // not empty: version 3
  // Since a disk was replaced not all copies have been there again, so the kv may hold what no
  // other node has: it must not be dropped and rebuilt. Only with retired disks.
  bool others_lack = false;
  // What the node knows of a cluster whose nodes can change. Opaque, and holds secrets. Not empty:
  // version 4.
  std::string enrollment;
  bool operator==(const Superblock&) const = default;

  bool has_loss(GroupId group, Loss::Cause cause) const {
    return losses.contains(group) && losses.at(group).cause == cause;
  }
  // Combines it with the group's earlier loss.
  void add_loss(GroupId group, Loss next);
};

class SuperblockStore {
 public:
  static constexpr const char* kPath = "superblock";
  static constexpr uint64_t kCopyBytes = 64 * 1024;  // all of a superblock must fit in one
  static constexpr uint32_t kCopies = 4;

  // What is on the disk; empty if there is no file. Changes nothing. Yields. kCorrupt without two
  // equal copies, kUnsupported for another version.
  static Result<std::optional<Superblock>> read(Runtime& runtime);
  // The same for the bytes of a file.
  static Result<Superblock> decode(std::string_view file);
  // Reads, and repairs copies that differ. kNotFound if there is no file; else as read(). Yields.
  static Result<std::unique_ptr<SuperblockStore>> open(Runtime& runtime,
                                                       observe::Observer observer);
  // Makes the file, durable on return. kAlreadyExists if there is one. Yields. Hard state and WAL
  // come first: a superblock says that the rest is there.
  static Result<std::unique_ptr<SuperblockStore>> format(Runtime& runtime,
                                                         observe::Observer observer,
                                                         Superblock first);

  // The last durable one. Does not yield; the reference is good for the store's life, its content
  // until the next update is durable.
  const Superblock& get() const { return current_; }
  // Durable when it returns; a failed write or sync halts the node. Yields; updates are serialised
  // in order of arrival. kTooLarge if it does not fit a copy (nothing is written).
  Status update(Superblock next);
  // The same for read-modify-write: `edit` sees what all earlier updates left and must not yield.
  Status change(const std::function<void(Superblock&)>& edit);

 private:
  SuperblockStore(Runtime& runtime, std::unique_ptr<File> file, Superblock current,
                  uint64_t sequence);
  Status write(Superblock next);  // under mutex_
  Runtime& runtime_;
  std::unique_ptr<File> file_;
  Mutex mutex_;
  Superblock current_;
  uint64_t sequence_;
};

}  // namespace drumlin::wal
