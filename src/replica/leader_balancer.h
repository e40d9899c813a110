// LeaderBalancer: transfers the leadership of this node's shards: to the preferred leader of each,
// so that all nodes lead equally many, and to any other replica before this node stops.
#pragma once

#include <map>
#include <span>

#include "replica/group.h"
#include "replica/services.h"
#include "replica/transport/outbox.h"

namespace drumlin::replica {

class LeaderBalancer {
 public:
  // All arguments must outlive it.
  LeaderBalancer(Services& services, Groups& groups, const Outbox& outbox);

  // Called with each tick, and the groups that get it. `has_room`: whether this node's disk accepts
  // all writes.
  void tick(std::span<Group* const> awake, bool has_room);
  // Hands over all shards, and refuses to take any from now on. Yields until they have new leaders,
  // or no other replica can take them, but for at most one election timeout.
  void hand_over_all();

 private:
  bool reaches_majority(const Group& group) const;
  bool is_due(const Group& group, NodeId to) const;
  // `given`: the number of shards that each node has got in this hand-over.
  void hand_over(Group& group, std::map<NodeId, size_t>& given);
  bool transfer(Group& group, NodeId to);

  Services& services_;
  Groups& groups_;
  const Outbox& outbox_;
  bool stopping_ = false;
  observe::Counter& transfers_;
};

}  // namespace drumlin::replica
