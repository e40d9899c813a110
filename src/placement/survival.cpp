#include "placement/survival.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "placement/slots.h"

namespace drumlin::placement {

Survival survival_of(const Registry& registry) {
  const Nodes active = registry.active();
  const size_t copies = std::max<size_t>(registry.copies(), 1);
  std::set<std::string> zones;
  for (const NodeId node : active)
    zones.insert(registry.nodes.at(node).zone);
  Survival out{(copies - 1) / 2, copies - 1, std::clamp<size_t>(zones.size(), 1, copies) - 1,
               std::clamp<size_t>(registry.active_hosts(), 1, copies) - 1};
  const coding::Scheme scheme = registry.coding.scheme;
  if (scheme.data == 0 || registry.active_hosts() < nodes_needed(scheme)) return out;
  // New bodies have whole copies for a while, so the lower number holds.
  const Tolerance coded = tolerance_of(registry, scheme);
  out.nodes_of_bodies = std::min(out.nodes_of_bodies, coded.nodes);
  out.zones_of_bodies = std::min(out.zones_of_bodies, coded.zones);
  out.hosts_of_bodies = std::min(out.hosts_of_bodies, coded.hosts);
  return out;
}

CrowdedHosts crowded_hosts(const Registry& registry) {
  CrowdedHosts out{0, registry.copies()};
  for (const ShardRecord& shard : registry.shards) {
    if (registry.one_per_host(shard.voters).size() == shard.voters.size()) continue;
    ++out.shards;
    // A shard keeps its voters even if other shards were restarted, and have fewer copies.
    out.hosts_needed =
        std::max(out.hosts_needed, std::min<size_t>(shard.voters.size(), registry.factor));
  }
  return out;
}

std::optional<VitalZone> vital_zone(const Registry& registry) {
  std::map<std::string, size_t> hosts;
  for (const NodeId node : registry.one_per_host(registry.active()))
    ++hosts[registry.nodes.at(node).zone];
  const size_t copies = registry.copies();
  if (hosts.size() < 3 || copies < 3) return std::nullopt;
  size_t possible = 0;  // voters, of which no zone has too many
  for (const auto& [zone, count] : hosts)
    possible += std::min(count, (copies - 1) / 2);
  std::optional<VitalZone> out;
  for (const auto& [zone, count] : hosts) {
    VitalZone found{zone, 0, possible < copies && count > (copies - 1) / 2};
    const auto is_inside = [&](NodeId node) {
      const auto record = registry.nodes.find(node);
      return record != registry.nodes.end() && record->second.zone == found.name;
    };
    for (const ShardRecord& shard : registry.shards) {
      const auto inside = static_cast<size_t>(std::ranges::count_if(shard.voters, is_inside));
      if (inside > 1 && 2 * inside >= shard.voters.size()) ++found.shards;
    }
    const auto weight = [](const VitalZone& of) { return std::pair(of.is_unavoidable, of.shards); };
    if (weight(found) > weight(out.value_or(VitalZone()))) out = std::move(found);
  }
  return out;
}

}  // namespace drumlin::placement
