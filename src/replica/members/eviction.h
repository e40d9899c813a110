// Eviction: deletes the replicas that this node no longer has to keep.
//
// A leader stops talking to a replica as soon as it appends the removal, so the replica never
// learns from the log that the removal was committed. It asks instead, and deletes its data only if
// the leader proves the removal (raft::Raft::leave). A deletion that a crash has interrupted is
// repeated in the same way. So is that of stray files, which a drive that was away brings back.
#pragma once

#include <optional>
#include <set>

#include "replica/chunks/chunks.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

class Eviction {
 public:
  // All arguments must outlive it.
  Eviction(Services& services, Loop& loop, const Groups& groups, Chunks& chunks, Repair& repair);

  // Starts the deletions that are due, in a fiber of their own. Does not yield.
  void tick();
  // Has the next ticks look for files of shards without a replica here. REQUIRES: Services::files.
  void look_for_strays();

 private:
  void evict(Group& group);
  std::optional<raft::CommittedMembers> members_from(NodeId node, uint32_t shard);
  bool remove_strays(uint32_t shard);

  Services& services_;
  Loop& loop_;
  const Groups& groups_;
  Chunks& chunks_;
  Repair& repair_;
  bool running_ = false;
  Instant not_before_{};
  std::set<uint32_t> strays_;  // shards to look at
  Instant strays_not_before_{};
  observe::Counter& dropped_;
};

}  // namespace drumlin::replica
