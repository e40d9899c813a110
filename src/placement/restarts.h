// Decides which shards must be restarted after nodes are lost for good, and where. Pure.
//
// A shard is restarted if its remaining voters are no majority. The replica with the newest log
// becomes its only voter, and the planner then gives it its other copies. A shard without any
// remaining replica begins empty.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/status.h"
#include "placement/registry.h"

namespace drumlin::placement {

// What a remaining node has of one shard.
struct ReplicaView {
  enum class Copy : uint8_t {
    kNone,      // no replica, or a new disk that has nothing yet
    kUnused,    // the node's first disk, which has not been admitted yet and so has lost nothing
    kFilling,   // a new replica or disk, with a part of the history
    kDamaged,   // a voter that has its log, but whose state `admin salvage` must restore
    kSetAside,  // of a history that the shard's leader has contradicted
    kWhole,     // it may be behind
  };
  Copy copy = Copy::kNone;
  bool has_state = false;
  bool leads = false;
  uint64_t term = 0;
  uint64_t last_term = 0;  // of its log
  uint64_t last_index = 0;
  Nodes voters = {};    // by its log
  Nodes outgoing = {};  // the former voters during a change
  // Its log may have lost its end. Then its vote may count only together with all others.
  bool shortened = false;
  DiskId disk = {};                     // the node's own
  std::map<NodeId, DiskId> disks = {};  // of the voters, as raft::Membership::disks
};
constexpr bool is_valid(ReplicaView::Copy copy) {
  return copy <= ReplicaView::Copy::kWhole;
}
using ShardViews = std::map<NodeId, ReplicaView>;  // of all remaining nodes

// The leader, else the node whose state will lose least. 0: no node has a state.
NodeId best_copy(const ShardViews& views);

struct ShardRestart {
  uint32_t shard = 0;
  NodeId host;         // the only voter
  Nodes learners;      // the other nodes with a state, which they keep until they have the new one
  bool empty = false;  // no node has a state
  uint64_t term = 0;   // above all that any node has seen
  uint64_t index = 0;  // beyond the end of any lost log
  // Each majority had one of the remaining voters, so the host has every committed entry.
  bool lossless = false;
  std::map<NodeId, DiskId> disks = {};  // of host and learners, as raft::Membership::disks
  bool operator==(const ShardRestart&) const = default;
};
// Nothing: the shard can go on by itself. `hosts`: the nodes that may get an empty shard.
// kFailedPrecondition: its newest copy must be salvaged first. REQUIRES: `hosts` is not empty.
Result<std::optional<ShardRestart>> plan_restart(uint32_t shard, const ShardViews& views,
                                                 const std::vector<NodeId>& hosts, WallTime now);

// Only while the registry names no disks: whether new disks for the `lost` nodes can take their
// places while shard 0 has no leader. Only founders can, and only if a founder remains. Any other
// node must join, which changes shard 0.
bool can_return_without_leader(const Registry& registry, const Nodes& lost);

// Makes the new members the targets. The `lost` nodes count as dead, so that they are emptied at
// once, and get nothing new. A lossless restart keeps its target, and waits for the new disks.
void record_restarts(Registry& registry, const std::vector<ShardRestart>& restarts,
                     const Nodes& lost);

}  // namespace drumlin::placement
