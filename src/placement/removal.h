// The one check before a node leaves the cluster for good, on whatever occasion. Pure.
//
// The registry may be behind what the leaders have done, and knows nothing of files and fragments.
// So the check needs what the nodes have just reported, and takes no silence for an answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/status.h"
#include "placement/registry.h"

namespace drumlin::placement {

struct Holdings {
  struct Node {
    bool answered = false;
    size_t replicas = 0;      // by its own count or by the leaders', whichever is higher
    uint64_t slots = 0;       // of fragments
    size_t stray_shards = 0;  // without a replica there, but with copies that may be needed
    size_t unusable_drives = 0;
  };
  std::map<NodeId, Node> nodes;
  size_t uncounted_shards = 0;  // whose leaders have not said where their fragments are
  size_t unchecked_shards = 0;  // whose leaders have not said which bodies they lack
  uint64_t lost_bodies = 0;     // that cannot be read from the nodes and drives that are in use
};

// kFailedPrecondition, with what the removal waits for. REQUIRES: the registry has the node.
Status check_removal(const Registry& registry, const Holdings& holdings, NodeId node);

// Removes the node if the check allows it. May be repeated. kNotFound.
Status remove(Registry& registry, const Holdings& holdings, NodeId node);

// The node that has joined at the address of this one, which was drained for that. 0: none.
NodeId successor_of(const Registry& registry, NodeId node);
// Removes the nodes that have a successor, as far as the check allows it.
void remove_displaced(Registry& registry, const Holdings& holdings);

}  // namespace drumlin::placement
