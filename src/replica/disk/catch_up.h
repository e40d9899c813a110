// CatchUp: lets a replica whose disk is short of space learn of deletions.
//
// Such a replica may be too full for the writes that precede the deletions in the log, or need a
// snapshot, for which it has no room either. It would stay full although the cluster is empty.
//
// So it asks the leader for a snapshot if the shard has become smaller than its own copy, and lets
// that snapshot use the reserve. Installing it frees the old copy. Shards take turns, and each
// leaves more room for the next. A snapshot that does not fit is discarded, and asked for again
// when the shard has shrunk further.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "replica/disk/compaction.h"
#include "replica/disk/space.h"
#include "replica/group.h"

namespace drumlin::replica {

struct ShardSize {
  uint64_t capped = 0;  // each object counts up to a limit, and a packed one only its rows
  uint64_t copied = 0;  // all bytes but those that are coded, or on a tier
  void fields(auto& a) { a(capped, copied); }
};
// To the leader. kFailedPrecondition: neither of its sizes is below the asker's.
struct SnapshotIfSmaller {
  struct Promise {
    ShardSize size;
    LogIndex index;
    void fields(auto& a) { a(size, index); }
  };
  static constexpr rpc::Kind kKind{.number = 48,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = Promise;
  uint32_t shard = 0;
  ShardSize below;
  void fields(auto& a) { a(shard, below); }
};

class CatchUp {
 public:
  // All arguments must outlive it.
  CatchUp(Services& services, const Groups& groups, Space& space, Compaction& compaction)
      : services_(services), groups_(groups), space_(space), compaction_(compaction) {}

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // These do not yield.

  // Entries of the shard were dropped for lack of space.
  void fell_behind(GroupId group) { behind_.insert(group); }
  // Whether a part of a snapshot may be stored.
  bool admit_snapshot(GroupId group, size_t bytes);
  // Whether the parts that have arrived are worth their space.
  bool keeps_snapshot(GroupId group) const;

  // The leader's side. Yields.
  rpc::Reply<SnapshotIfSmaller> answer(NodeId from, const SnapshotIfSmaller& request);

 private:
  struct Transfer {
    GroupId group;
    Instant last_part{};
    bool too_large = false;
  };
  // Two estimates, because a huge body hides the deletion of small objects, and the reverse.
  void ask_leader(Group& group, Cancellation& stop);
  Result<ShardSize> size_of(Group& group);

  Services& services_;
  const Groups& groups_;
  Space& space_;
  Compaction& compaction_;
  std::set<GroupId> behind_;
  std::optional<Transfer> transfer_;
  struct Failure {
    ShardSize size;           // of the shard
    uint64_t free_bytes = 0;  // of this disk, before the transfer
  };
  std::map<GroupId, Failure> too_large_;
};

}  // namespace drumlin::replica
