// The parts of Cluster that look at the replicas' states: digests, MemoryChecker and DiskOwners.
#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "node/parts.h"
#include "placement/leaders.h"
#include "shard/invariants/row_owners.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

const shard::Shard* Cluster::state_machine(NodeId node, GroupId group) const {
  node::Node* const running = slots_.at(node.value() - 1)->node;
  if (running == nullptr || running->parts().replicas == nullptr) return nullptr;
  replica::Group* const found =
      running->parts().replicas->group(static_cast<uint32_t>(group.value()));
  return found == nullptr ? nullptr : &found->applier().state_machine();
}

std::unique_ptr<kv::View> Cluster::newest_rows(GroupId shard, const std::string& prefix) {
  if (!observed_) return nullptr;
  const auto& entries = raft_.history(shard);
  return memory_.newest_rows(shard, entries.empty() ? LogIndex() : entries.rbegin()->first, prefix);
}

// No further entry will make MemoryChecker compare the state after the last one.
void Cluster::compare_memory(Nodes set) {
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    for (const NodeId id : replicas_of(shard)) {
      const auto number = static_cast<uint32_t>(id.value());
      if (holds(set, number) && !node(number)->parts().replicas->group(shard)->applier().locked())
        memory_.compare(id, GroupId(shard));
    }
  }
}

// Only for shards whose replicas are all there, with room on their disks.
std::string Cluster::unbalanced(Nodes set) {
  if (config(1).timers.leader_balance == Duration(0)) return {};
  const auto first = static_cast<uint32_t>(std::countr_zero(set)) + 1;
  const std::vector<NodeId> preferred =
      placement::preferred_leaders(node(first)->parts().registry->table());
  const auto replicas_on = [this](NodeId id) -> const replica::ReplicaSet& {
    return *node(static_cast<uint32_t>(id.value()))->parts().replicas;
  };
  const auto has_room = [&](NodeId id) { return !replicas_on(id).space().short_for_bodies(); };
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    if (!all_in(set, shard) || !std::ranges::all_of(replicas_of(shard), has_room)) continue;
    verdict_.evaluated("balance");
    const NodeId leader = replicas_on(preferred[shard]).leader(shard);
    if (leader != preferred[shard]) {
      return fmt::format("shard {}: node {} leads instead of node {}", shard, leader.value(),
                         preferred[shard].value());
    }
  }
  return {};
}

std::string Cluster::unowned(Nodes set) {
  std::optional<std::set<uint64_t>> recorded;
  std::string why;
  for (const NodeId id : replicas_of(0)) {
    Slot& slot = *slots_.at(id.value() - 1);
    if (recorded || !holds(set, static_cast<uint32_t>(id.value()))) continue;
    node::Node::Parts& parts = slot.node->parts();
    slot.machine.look([&] {
      auto found = shard::recorded_buckets(*parts.data->kv->snapshot(kv::Access::kBlocking),
                                           parts.replicas->group(0)->applier().keys());
      if (found.ok()) recorded = std::move(*found);
    });
  }
  for (auto& slot : slots_) {
    const uint64_t id = slot->id.value();
    if (!holds(set, static_cast<uint32_t>(id))) continue;
    verdict_.evaluated("owners");
    slot->machine.look([&] {
      why = slot->owners.find_unowned(slot->node->parts(), slot->machine.disk(), recorded);
    });
    if (!why.empty()) return fmt::format("node {}: {}", id, why);
  }
  return {};
}

// REQUIRES: all replicas of the shard run, and have applied the entries that are due.
std::string Cluster::unequal(uint32_t shard) {
  // With steady entries, no two replicas need to be at the same index.
  // But a snapshot can spread a state that the simulator has made wrong, which has no history.
  const bool by_history = !entries_due_.empty() && !audits_.spoiled().contains(GroupId(shard));
  for (const NodeId id : by_history ? replicas_of(shard) : raft::Nodes()) {
    const shard::Shard& own = *state_machine(id, GroupId(shard));
    if (!memory_.is_common_state(GroupId(shard), own.applied(), own.state_hash()))
      return fmt::format("shard {}: node {} holds a different state, and no audit ends that", shard,
                         id.value());
  }
  if (by_history) return {};
  std::map<uint64_t, NodeId> hashes;
  for (const NodeId id : replicas_of(shard)) {
    node::Node* node = slots_.at(id.value() - 1)->node;
    hashes.emplace(node->parts().replicas->group(shard)->applier().state_hash(), id);
  }
  if (hashes.size() == 1) return {};
  return fmt::format("shard {}: nodes {} and {} hold different states, and no audit ends that",
                     shard, hashes.begin()->second.value(), hashes.rbegin()->second.value());
}

void Cluster::check_digests(bool converged) {
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    if (!converged && audits_.spoiled().contains(GroupId(shard))) continue;
    std::map<LogIndex, std::pair<NodeId, shard::Digest>> known;
    for (const NodeId id : replicas_of(shard)) {
      node::Node* node = slots_.at(id.value() - 1)->node;
      if (node == nullptr || node->parts().replicas == nullptr) continue;
      replica::Group* group = node->parts().replicas->group(shard);
      if (group == nullptr) continue;  // not opened yet
      // An offload job is applying an entry, so the rows may be ahead of the replica's applied
      // index.
      if (group->applier().locked()) continue;
      const auto digest = group->applier().digest();
      // Damage from `rot` that no reader has found yet.
      if (digest.is(Code::kCorrupt) && slots_.at(id.value() - 1)->damaged) continue;
      DRUMLIN_CHECK_OK(digest.status());
      verdict_.evaluated("digest");
      if (digest->state != group->applier().state_hash()) {
        verdict_.safety("digest",
                        fmt::format("node {}, shard {}: the hash that is kept of the state is not "
                                    "that of its rows",
                                    id.value(), shard));
      }
      const auto [it, fresh] = known.emplace(group->applied(), std::pair(id, *digest));
      if (!fresh && it->second.second != *digest) {
        verdict_.safety(
            "digest",
            fmt::format("shard {} at index {}: nodes {} and {} hold different states", shard,
                        group->applied().value(), it->second.first.value(), id.value()));
      }
    }
  }
}

}  // namespace drumlin::sim
