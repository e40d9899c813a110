// The disks that the registry names. Pure.
//
// Invariant: a member is one formatted disk, for ever. Its DiskId goes into the logs of its
// shards, so no later disk of the node can use its votes or acknowledgements.
//
//   no disk  -> a disk    enter_disk(): the controller has met a fresh one
//   a disk   -> no disk   retire_disk(): an operator has given it up
//
// Shards tell a node's commands apart by its boot counter, and refuse those of an earlier boot. So
// each disk of a node counts in a range of its own, above that of the disk before.
#pragma once

#include <cstdint>

#include "placement/registry.h"

namespace drumlin::placement {

// A node that started once a second would need thirty years for these.
inline constexpr uint64_t kBootsPerDisk = 1'000'000'000;

// The boot counter after which the node's present or next disk counts.
inline uint64_t first_boot_of(const NodeRecord& node) {
  return node.boot_range * kBootsPerDisk;
}

// Whether the node's disk was retired, and no other has taken its place.
bool awaits_disk(const Registry& registry, NodeId node);
// The nodes without a disk: those that await one, and unfinished joins. None before the registry
// names disks.
Nodes nodes_without_disk(const Registry& registry);
// Whether this disk will never serve the node again. False for one that a later registry has
// entered.
bool is_retired(const Registry& registry, NodeId node, DiskId disk);

// Makes a fresh disk the node's. REQUIRES: the node has none, and the registry is stored under the
// next version.
void enter_disk(Registry& registry, NodeId node, uint64_t incarnation);
// Takes the node's disk out. Its shards count as moving until they have their members again. May be
// repeated. `forked`: shard 0 is lost, so lost nodes may have entered further disks.
void retire_disk(Registry& registry, NodeId node, bool forked);

}  // namespace drumlin::placement
