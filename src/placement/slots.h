// Plans which nodes hold the slots of a shard's stripe set. Pure: a function of the registry, so
// each leader plans for its own shard.
//
// Slots are spread evenly over the active nodes, and first over the zones if there are enough to
// survive the loss of one. No host gets more slots than the scheme has parity. Among equal nodes a
// hash of shard and node decides, so a join moves only the new node's share.
//
// A node that is short of space declines the slots of some shards. It gets those only if any other
// choice would put more slots on one node, host or zone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "coding/scheme.h"
#include "placement/moves.h"
#include "placement/registry.h"

namespace drumlin::placement {

// The fewest hosts, or zones, of which one may be lost. REQUIRES: the scheme has parity.
size_t nodes_needed(coding::Scheme scheme);

// The node for each slot. `current`: the present ones, which keep their slots if they stay; empty
// for a new set. A scheme with one data cell follows the shard's replicas. Empty: there are too few
// active hosts, or not as many replicas as such a scheme has slots.
std::vector<NodeId> plan_slots(const Registry& registry, uint32_t shard, coding::Scheme scheme,
                               const std::vector<NodeId>& current);

// One step towards equal free space. A node that is over 70 % full, and 10 points fuller than the
// cluster, declines more slots. One that is under 50 % full, and 10 points emptier, declines fewer.
// Until the slots are `settled`, the last step may still free enough. Then only a full node
// changes, whose remaining slots would fill half of it: a move to it may never end.
void weigh_slots(Registry& registry, const Load& load, bool settled);

// What the bodies of every shard survive once they are placed so. REQUIRES: enough active hosts.
struct Tolerance {
  size_t nodes = 0;  // how many may be lost, whichever they are
  size_t zones = 0;
  size_t hosts = 0;
};
Tolerance tolerance_of(const Registry& registry, coding::Scheme scheme);

}  // namespace drumlin::placement
