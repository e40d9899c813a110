// LeftoverRemover: removes the rows that nothing needs, in the shards that this node leads.
//
//   held bodies and drafts   if no request has pinned them (messages.h)
//   other rows               uploads of deleted buckets, and those of shard/upkeep.h
//
// It looks at all shards at an interval, and sooner at those that hold a body for readers. All
// calls run on the first reactor.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "replica/disk/disk_health.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/pins/decisions.h"
#include "replica/services.h"

namespace drumlin::replica {

class LeftoverRemover {
 public:
  // All arguments must outlive it.
  LeftoverRemover(Services& services, const Groups& groups, const Space& space,
                  const DiskHealth& health);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);
  // The shard holds a body for readers. Does not yield.
  void look_soon(uint32_t shard);

 private:
  using Found = std::map<uint32_t, Applier::Leftovers>;  // by shard
  bool lacks_space(uint32_t shard) const;
  Found find(const std::set<uint32_t>& shards, const Cancellation& stop);
  PinAnswers ask_nodes(const Found& found);
  void drop_drafts(uint32_t shard, const shard::Leftovers& left, const PinAnswers& answers,
                   const Cancellation& stop);
  void keep_pinned(uint32_t shard, shard::ReleaseHeld& release, const PinAnswers& answers);
  void report_unasked(const PinnedBody& body, bool of_draft, const PinAnswers& answers) const;
  void propose(uint32_t shard, const shard::Payload& removal, const Cancellation& stop);

  Services& services_;
  const Groups& groups_;
  const Space& space_;
  const DiskHealth& health_;
  std::set<uint32_t> soon_;
  std::map<NodeId, Instant> silent_since_;
  WaitQueue wanted_;
};

}  // namespace drumlin::replica
