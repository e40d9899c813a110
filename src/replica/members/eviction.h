// Eviction: deletes the replicas that this node no longer has to keep.
//
// A leader stops talking to a replica as soon as it appends the removal, so the replica never
// learns from the log that the removal was committed. It asks instead, and deletes its data only if
// the leader proves the removal (raft::Raft::leave). A deletion that a crash has interrupted is
// repeated in the same way. The copies of large bodies need a proof of their own: copies/strays.h.
#pragma once

#include <span>

#include "replica/collector/collector.h"
#include "replica/copies/proof.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

class Eviction {
 public:
  // All arguments must outlive it.
  Eviction(Services& services, Loop& loop, const Groups& groups, Repair& repair, CopyProof& proof,
           Collector& collector);

  // Starts the deletions that are due, in a fiber of their own. `awake`: the groups that get this
  // tick. Does not yield.
  void tick(std::span<Group* const> awake);

 private:
  void evict(Group& group);

  Services& services_;
  Loop& loop_;
  const Groups& groups_;
  Repair& repair_;
  CopyProof& proof_;
  Collector& collector_;
  bool running_ = false;
  Instant not_before_{};
  observe::Counter& dropped_;
};

}  // namespace drumlin::replica
