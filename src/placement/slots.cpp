#include "placement/slots.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "placement/changes.h"

namespace drumlin::placement {
namespace {

constexpr double kFillToDecline = 0.7;
constexpr double kFillToAccept = 0.5;
constexpr double kFillMargin = 0.1;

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
    const uint64_t rank = slot_rank(shard, node);
    const bool declines = rank % NodeRecord::kAllSlots < registry.nodes.at(node).declined_slots;
    return std::tuple(own >= scheme.parity, host >= scheme.parity,
                      zones_first && zone >= scheme.parity, host, own, zone, !keeps, declines,
                      rank);
  };
  while (out.size() < scheme.slots()) {
    const NodeId best = *std::ranges::min_element(active, {}, cost);
    ++on_node[best];
    ++in_zone[registry.nodes.at(best).zone];
    out.push_back(best);
  }
  return out;
}

// Estimates the size of the node's slots with `declined` sixteenths. An empty slot counts one byte.
double slot_bytes(Registry registry, const Load& load, NodeId node, int declined) {
  const coding::Scheme scheme = registry.coding.scheme;
  registry.nodes.at(node).declined_slots = static_cast<uint8_t>(declined);
  double out = 0;
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    const auto slots = std::ranges::count(choose_holders(registry, shard, scheme, {}), node);
    // What the replicas store may still be coded.
    const uint64_t bytes = load.shards.at(shard).bytes + load.shards.at(shard).striped_bytes;
    out += static_cast<double>(slots) * std::max(1.0, static_cast<double>(bytes) / scheme.data);
  }
  return out;
}

double fill_of(const NodeLoad& node) {
  return 1 - (static_cast<double>(node.free) / static_cast<double>(node.capacity));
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

void weigh_slots(Registry& registry, const Load& load, bool settled) {
  if (registry.balance == Registry::Balance::kOff || registry.coding.scheme.data < 2) return;
  const Nodes active = registry.active();
  double used = 0;
  double capacity = 0;
  for (const NodeId id : active) {
    const auto node = load.nodes.find(id);
    if (node == load.nodes.end() || !node->second.up || node->second.capacity == 0) return;
    used += fill_of(node->second) * static_cast<double>(node->second.capacity);
    capacity += static_cast<double>(node->second.capacity);
  }
  for (const NodeId id : active) {
    const NodeLoad& node = load.nodes.at(id);
    const double fill = fill_of(node);
    const double too_full = std::max(kFillToDecline, (used / capacity) + kFillMargin);
    uint8_t& declined = registry.nodes.at(id).declined_slots;
    const auto planned = [&](int if_declined) {
      return slot_bytes(registry, load, id, if_declined) / static_cast<double>(node.capacity);
    };
    if (fill > too_full) {
      if (!settled && (!node.unusable || planned(declined) <= kFillToAccept)) continue;
      // Not if its slots have nowhere to go: the next node to join would get all of them at once.
      if (planned(NodeRecord::kAllSlots) < planned(declined)) ++declined;
      if (declined == 1 && !check_room(registry).ok()) declined = 0;
    } else if (settled && declined > 0 &&
               fill < std::min(kFillToAccept, (used / capacity) - kFillMargin)) {
      // A large slot must not go back and forth.
      if (fill + planned(declined - 1) - planned(declined) < too_full) --declined;
    }
  }
}

Tolerance tolerance_of(const Registry& registry, coding::Scheme scheme) {
  Tolerance out{scheme.parity, scheme.parity, scheme.parity};
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    std::map<NodeId, size_t> on_node;
    std::map<std::string, size_t> in_zone;
    const std::vector<NodeId> holders = plan_slots(registry, shard, scheme, {});
    for (const NodeId node : holders) {
      ++on_node[node];
      ++in_zone[registry.nodes.at(node).zone];
    }
    std::map<NodeId, size_t> on_host;
    for (const NodeId node : registry.one_per_host({holders.begin(), holders.end()}))
      on_host[node] = registry.on_host_of(node, holders);
    out.hosts = std::min(out.hosts, survivable(on_host, scheme.parity));
    out.nodes = std::min(out.nodes, survivable(on_node, scheme.parity));
    out.zones = std::min(out.zones, survivable(in_zone, scheme.parity));
  }
  return out;
}

}  // namespace drumlin::placement
