#include "sim/check/unequal_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "sim/check/stored_bodies.h"

namespace drumlin::sim {
namespace {

// By the nodes' configurations, not by the registry.
template <typename Range>
std::map<std::string, size_t> count_by_zone(const Cluster& cluster, const Range& nodes) {
  std::map<std::string, size_t> out;
  for (const NodeId node : nodes)
    ++out[cluster.config(static_cast<uint32_t>(node.value())).zone];
  return out;
}

std::string crowded_replicas(Cluster& cluster, uint32_t shard) {
  const placement::Registry& registry = cluster.registry();
  if (registry.balance != placement::Registry::Balance::kOn || registry.shards[shard].pinned)
    return {};
  const raft::Membership& members = cluster.raft().members(GroupId(shard));
  const auto nodes = count_by_zone(cluster, registry.active());
  auto replicas = count_by_zone(cluster, members.all());
  for (const auto& [zone, voters] : count_by_zone(cluster, members.voters)) {
    if (registry.factor == 3 && nodes.size() >= 3 && 2 * voters >= members.voters.size())
      return fmt::format("stops without {}: it has {}", zone, to_string(members));
    for (const auto& [other, size] : nodes) {
      if (replicas[other] < size && replicas[other] + 2 <= replicas[zone])
        return fmt::format("has {} replicas in {}, and {} in {}", replicas[zone], zone,
                           replicas[other], other);
    }
  }
  return {};
}

std::string crowded_slots(Cluster& cluster, uint32_t shard) {
  const auto bodies = ShardBodies::of(cluster, shard);
  if (!bodies) return {};
  const size_t zones = count_by_zone(cluster, cluster.registry().active()).size();
  for (const auto& [number, body] : bodies->live) {
    if (!body.coded()) continue;
    const shard::StripeSet& set = bodies->set_of(body);
    if (set.scheme.data < 2 || zones * set.scheme.parity < set.scheme.slots()) continue;
    std::vector<NodeId> holders;
    for (const shard::Slot& slot : set.slots)
      holders.emplace_back(slot.holder.node);
    for (const auto& [zone, slots] : count_by_zone(cluster, holders)) {
      if (slots > set.scheme.parity)
        return fmt::format("has {} slots of {} in {}", slots, set.scheme.name(), zone);
    }
  }
  return {};
}

// Nothing is balanced while a node is away, and too few nodes leave replicas where they are.
std::string crowded_zone(Cluster& cluster, Cluster::Nodes set) {
  const placement::Registry& registry = cluster.registry();
  const auto is_present = [set](const auto& each) {
    return Cluster::holds(set, static_cast<uint32_t>(each.first.value()));
  };
  if (registry.version == 0 || registry.is_fixed() ||
      !std::ranges::all_of(registry.nodes, is_present) ||
      registry.active().size() < registry.factor) {
    return {};
  }
  cluster.verdict().evaluated("zones");
  for (uint32_t shard = 0; shard < cluster.shards(); ++shard) {
    std::string why = crowded_replicas(cluster, shard);
    if (why.empty()) why = crowded_slots(cluster, shard);
    if (!why.empty()) return fmt::format("shard {} {}", shard, why);
  }
  return {};
}

std::string used_reserve(const Plan& plan, Cluster& cluster) {
  // Files that are written at the same time do not know of each other's last chunks.
  constexpr uint64_t kOvershoot = 64 << 10;
  const uint64_t kept = (uint64_t{plan.reserve_kib} << 10) / (plan.has(FaultKind::kCoding) ? 2 : 1);
  for (const NodeSetup& setup : plan.setups) {
    if (setup.drive_kib == 0) continue;
    for (const DevicePtr& device : cluster.machine(setup.node).drives().working()) {
      cluster.verdict().evaluated("reserves");
      const uint64_t free = device->disk.total_bytes() - device->disk.used_bytes();
      if (free + kOvershoot < kept)
        return fmt::format("node {} leaves {} bytes of a drive, not {}", setup.node, free, kept);
    }
  }
  return {};
}

}  // namespace

void check_unequal_nodes(const Plan& plan, Cluster& cluster) {
  if (plan.zones != 0)
    cluster.add_condition([&cluster](Cluster::Nodes set) { return crowded_zone(cluster, set); });
  cluster.add_condition([&plan, &cluster](Cluster::Nodes) { return used_reserve(plan, cluster); });
}

}  // namespace drumlin::sim
