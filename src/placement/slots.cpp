#include "placement/slots.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::placement {
namespace {

uint64_t slot_rank(uint32_t shard, NodeId node) {
  std::string key = "slot";
  Writer out(key);
  out.u32(shard);
  out.u64(node.value());
  return xxh3(key);
}

bool crowds_a_host(const Registry& registry, coding::Scheme scheme, std::vector<NodeId> holders) {
  std::erase_if(holders, [&](NodeId node) { return !registry.nodes.contains(node); });
  return std::ranges::any_of(
      holders, [&](NodeId node) { return registry.on_host_of(node, holders) > scheme.parity; });
}

// Each node as often as it gets a slot.
std::vector<NodeId> choose_holders(const Registry& registry, uint32_t shard, coding::Scheme scheme,
                                   const std::vector<NodeId>& current) {
  const Nodes active = registry.active();
  // A set from before its nodes named their hosts must still be rebuilt if those are too few.
  const size_t usable =
      crowds_a_host(registry, scheme, current) ? active.size() : registry.active_hosts();
  if (usable < nodes_needed(scheme)) return {};
  std::map<std::string, size_t> in_zone;
  for (const NodeId node : active)
    in_zone[registry.nodes.at(node).zone] = 0;
  const bool zones_first = in_zone.size() >= nodes_needed(scheme);
  std::map<NodeId, size_t> on_node;
  std::vector<NodeId> out;
  const auto cost = [&](NodeId node) {
    const size_t host = registry.on_host_of(node, out);
    const size_t own = on_node[node];
    const size_t zone = in_zone[registry.nodes.at(node).zone];
    const bool keeps = registry.balance == Registry::Balance::kOff &&
                       static_cast<size_t>(std::ranges::count(current, node)) > own;
    return std::tuple(own >= scheme.parity, host >= scheme.parity,
                      zones_first && zone >= scheme.parity, host, own, zone, !keeps,
                      slot_rank(shard, node));
  };
  while (out.size() < scheme.slots()) {
    const NodeId best = *std::ranges::min_element(active, {}, cost);
    ++on_node[best];
    ++in_zone[registry.nodes.at(best).zone];
    out.push_back(best);
  }
  return out;
}

// How many of the groups may be lost, whichever they are.
template <typename Group>
size_t survivable(const std::map<Group, size_t>& slots, size_t parity) {
  std::multiset<size_t, std::greater<>> counts;
  for (const auto& [group, count] : slots)
    counts.insert(count);
  size_t out = 0;
  for (const size_t count : counts) {
    if (count > parity) break;
    parity -= count;
    ++out;
  }
  return out;
}

}  // namespace

size_t nodes_needed(coding::Scheme scheme) {
  return (scheme.slots() + scheme.parity - 1) / scheme.parity;
}

std::vector<NodeId> plan_slots(const Registry& registry, uint32_t shard, coding::Scheme scheme,
                               const std::vector<NodeId>& current) {
  const Nodes replicas = registry.shards.at(shard).target.all();
  std::vector<NodeId> chosen(replicas.begin(), replicas.end());
  if (scheme.data > 1)
    chosen = scheme.parity == 0 ? std::vector<NodeId>()
                                : choose_holders(registry, shard, scheme, current);
  if (chosen.size() != scheme.slots()) return {};
  std::vector<NodeId> out(chosen.size());
  const auto assign = [&](const auto& takes_over) {
    for (size_t slot = 0; slot < current.size(); ++slot) {
      const auto found = std::ranges::find_if(
          chosen, [&](NodeId node) { return takes_over(node, current[slot]); });
      if (out.at(slot) != NodeId() || found == chosen.end()) continue;
      out[slot] = *found;
      chosen.erase(found);
    }
  };
  assign(std::equal_to<>());
  // Slots switch one by one, so a host that gained one slot and lost another could have too many.
  assign([&](NodeId node, NodeId holder) {
    return registry.nodes.contains(holder) && registry.on_host_of(node, std::array{holder}) > 0;
  });
  auto next = chosen.begin();
  for (NodeId& node : out) {
    if (node == NodeId()) node = *next++;
  }
  return out;
}

Tolerance tolerance_of(const Registry& registry, coding::Scheme scheme) {
  Tolerance out{scheme.parity, scheme.parity};
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    std::map<NodeId, size_t> on_node;
    std::map<std::string, size_t> in_zone;
    for (const NodeId node : plan_slots(registry, shard, scheme, {})) {
      ++on_node[node];
      ++in_zone[registry.nodes.at(node).zone];
    }
    out.nodes = std::min(out.nodes, survivable(on_node, scheme.parity));
    out.zones = std::min(out.zones, survivable(in_zone, scheme.parity));
  }
  return out;
}

}  // namespace drumlin::placement
