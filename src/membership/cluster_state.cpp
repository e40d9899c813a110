#include "membership/cluster_state.h"

#include <algorithm>

#include "base/concurrency/no_yield.h"
#include "placement/disks.h"
#include "placement/leaders.h"
#include "placement/restart_rules.h"
#include "placement/slots.h"

namespace drumlin::membership {
namespace {

raft::Membership members_with_disks(const placement::Registry& registry,
                                    const placement::Replicas& target) {
  raft::Membership out{target.voters, {}, target.learners};
  for (const NodeId node : target.all()) {
    out.set_disk(node, placement::awaits_disk(registry, node)
                           ? replica::ShardPlacement::kAwaitedDisk
                           : registry.nodes.at(node).disk);
  }
  return out;
}

}  // namespace

void ClusterState::update() {
  const NoYield no_yield;
  const placement::Registry& registry = parts_.registry.get();
  const placement::ShardTable& table = parts_.registry.table();
  // Each move would change the preferred leaders of many shards.
  const bool rests = std::ranges::none_of(registry.shards, &placement::ShardRecord::moving);
  const std::vector<NodeId> leaders =
      rests ? placement::preferred_leaders(table) : std::vector<NodeId>(table.shards());
  placements_.clear();
  for (const placement::ShardRecord& shard : registry.shards) {
    placements_.push_back(
        {shard.holders, std::nullopt, leaders[placements_.size()], registry.factor, shard.voters});
    if (registry.version > 0)
      placements_.back().target = members_with_disks(registry, shard.target);
  }
  coding_ = {registry.coding.changes, registry.coding.scheme, registry.coding.hurried, {}};
  const placement::PackingChoice& packing = registry.packing;
  packing_ = {packing.changes, packing.on, packing.hurries, packing.rewrites,
              packing.waste_percent};
  // The fragments of a retired disk are not away, but gone.
  for (const auto& [id, node] : registry.nodes) {
    if (!placement::awaits_disk(registry, id)) coding_.nodes.insert(id);
  }
}

std::vector<NodeId> ClusterState::plan_slots(uint32_t shard, coding::Scheme scheme,
                                             const std::vector<NodeId>& current) const {
  return placement::plan_slots(parts_.registry.get(), shard, scheme, current);
}

// The learners of a shard at rest have nothing that its voters have not acknowledged. So a sole
// voter with a torn tail goes on without its learner, as a single node would.
raft::Nodes ClusterState::witnesses_of(GroupId group) const {
  raft::Nodes out = placement::possible_voters(parts_.registry.get().shards.at(group.value()));
  std::erase_if(out, [this](NodeId node) { return parts_.peer_disks.awaits_new_disk(node); });
  return out;
}

bool ClusterState::is_retired(NodeId node, DiskId disk) const {
  return placement::is_retired(parts_.registry.get(), node, disk);
}

bool ClusterState::is_settled(GroupId group) const {
  return !parts_.registry.get().shards.at(group.value()).moving;
}

uint64_t ClusterState::newest_boot(NodeId node) const {
  if (node == parts_.config.id) return parts_.identity.boot;
  // A removed node never returns, so all that it has begun is abandoned.
  if (parts_.registry.get().was_removed(node)) return UINT64_MAX;
  const auto seen = parts_.peer_disks.seen().find(node);
  return seen == parts_.peer_disks.seen().end() ? 0 : seen->second.boot;
}

}  // namespace drumlin::membership
