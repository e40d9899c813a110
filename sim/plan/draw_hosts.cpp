#include "sim/plan/draw_hosts.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kHostsPercent = 7;
constexpr uint32_t kHostedNodes = 6;

}  // namespace

bool choose_hosts(Rng rng, bool is_default_mix, Scenario& scenario) {
  const uint32_t usual = is_default_mix ? kHostsPercent : 0;
  if (rng.below(100) >= (scenario.hosts == Scenario::kDrawn ? usual : scenario.hosts)) return false;
  if (scenario.budget == 0 || scenario.kv == KvEngine::kMemory) return false;
  // docs/SIMULATOR-REFERENCE.md, "What plans exclude", has the reasons.
  leave_out(scenario, {"upgrade", "rollback", "replace", "theme", "survivor", "damage_all",
                       "lost_disks", "old_disk", "displace", "uneven", "fill", "drill"});
  if (wants(scenario, "membership") && rng.chance(3, 4)) scenario.faults.insert(0, "membership,");
  scenario.nodes_min = scenario.nodes_max =
      std::clamp(kHostedNodes, scenario.nodes_min, scenario.nodes_max);
  scenario.shards_min = std::clamp(2U, scenario.shards_min, scenario.shards_max);
  scenario.shards_max = std::clamp(6U, scenario.shards_min, scenario.shards_max);
  if (scenario.ops == 0 || scenario.ops == Scenario().ops) scenario.ops = 60;
  if (scenario.fault_every_ms == Scenario().fault_every_ms) scenario.fault_every_ms *= 3;
  return true;
}

void draw_hosts(Rng rng, const Scenario& scenario, Plan& plan) {
  // The host of each node. Early nodes found the cluster.
  constexpr std::array<std::string_view, 10> kLayouts = {"112233", "123123", "123111", "111123",
                                                         "121311", "112123", "123412", "122334",
                                                         "112212", "123451"};
  const std::string_view layout = rng.pick(kLayouts);
  std::vector<NodeSetup> setups;
  for (uint32_t node = 1; node <= plan.nodes; ++node) {
    NodeSetup& setup = setups.emplace_back(plan.setup_of(node));
    setup.zone = 0;
    setup.host = static_cast<uint32_t>(layout[(node - 1) % layout.size()] - '0');
  }
  plan.setups = std::move(setups);
  plan.zones = 0;
  plan.core = (1U << plan.nodes) - 1;
  for (uint64_t left = scenario.fault_every_ms == 0 ? 0 : rng.between(1, 3); left > 0; --left) {
    const uint32_t host = rng.pick(plan.setups).host;
    const FaultKind kind = rng.pick(kHostFaults);
    const auto at = static_cast<uint32_t>(rng.below(plan.duration_ms));
    const auto length = static_cast<uint32_t>(rng.between(300, 5000));
    uint32_t nodes = 0;
    for (const NodeSetup& setup : plan.setups)
      nodes |= setup.host == host ? 1U << (setup.node - 1) : 0;
    if (wants(scenario, word_of(kind))) strike_together(plan, kind, nodes, at, length);
  }
}

size_t Plan::hosts_among(const std::set<NodeId>& ids) const {
  std::set<uint32_t> hosts;
  for (const NodeId id : ids)
    hosts.insert(setup_of(static_cast<uint32_t>(id.value())).host);
  return has_hosts() ? hosts.size() : ids.size();
}

void strike_together(Plan& plan, FaultKind kind, uint32_t nodes, uint32_t at_ms,
                     uint32_t length_ms) {
  const uint32_t end_ms = std::min(at_ms + length_ms, plan.duration_ms);
  if (kind == FaultKind::kPartition) {
    if (nodes == 0 || nodes == (1U << plan.nodes) - 1) return;
    insert(plan, {at_ms, kind, nodes});
    return insert(plan, {end_ms, FaultKind::kHeal});
  }
  for (uint32_t node = 1; node <= plan.nodes; ++node) {
    if (((nodes >> (node - 1)) & 1U) == 0) continue;
    if (kind == FaultKind::kPower || kind == FaultKind::kCrash) {
      insert(plan, {at_ms, kind, node, 1});
      insert(plan, {end_ms, FaultKind::kRestart, node});
    } else if (kind == FaultKind::kFull) {
      // Less than the reserve, with which a node must refuse writes and go on.
      insert(plan, {at_ms, kind, node, plan.reserve_kib * 3 / 4, length_ms});
    } else {
      insert(plan, {at_ms, kind, node, length_ms});
    }
  }
}

}  // namespace drumlin::sim
