#include "sim/plan/draw_drill.h"

#include <array>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

bool suits_drill(const Plan& plan, Drill drill) {
  if (plan.budget == 0 || plan.oracle != 0 || plan.old_nodes != 0 || plan.ops.empty() ||
      plan.kv == KvEngine::kMemory || plan.fill_kib != 0 || plan.full_node != 0) {
    return false;
  }
  // A flipped bit in the first line keeps a node from starting.
  if (drill == Drill::kAudit) return !plan.has(FaultKind::kRot);
  if (plan.comeback == 0 && plan.core != (1U << plan.nodes) - 1) return false;
  return drill != Drill::kSecrets || (plan.nodes <= 4 && !plan.has(FaultKind::kChangeSecret));
}

}  // namespace

void lift_bucket_limit(Plan& plan) {
  plan.buckets_per_user = 0;
  for (Op& op : plan.ops) {
    if (op.bucket >= plan.buckets)
      op.bucket = plan.buckets + (op.bucket - plan.buckets) % plan.churn_buckets();
  }
}

Drill drill_of(const Plan& plan) {
  if (plan.operator_steps > static_cast<uint32_t>(Drill::kTimers)) return Drill::kNone;
  const auto drill = static_cast<Drill>(plan.operator_steps);
  return plan.buckets_per_user == 0 && suits_drill(plan, drill) ? drill : Drill::kNone;
}

void draw_drill(Rng rng, const Scenario& scenario, Plan& plan) {
  constexpr std::array kDrills = {Drill::kCommands, Drill::kSecrets, Drill::kServices,
                                  Drill::kAudit};
  const bool always = wants(scenario, "drill");
  const bool wanted = wants(scenario, "change_secret") && scenario.fault_every_ms != 0;
  if (!always && (!wanted || plan.operator_steps != 0)) return;
  // The first two have more to do in a cluster that has changed.
  Drill drill = kDrills[rng.below(plan.changes_members() && rng.chance(1, 2) ? 2 : 4)];
  if (!always && !plan.changes_members() && rng.chance(1, 3)) drill = Drill::kAudit;
  const bool drawn = always || rng.chance(plan.changes_members() ? 4 : 3, 8);
  // Settings depend little on the cluster's past, so few plans need to try them.
  if (always ? rng.chance(1, 4) : !drawn && rng.chance(1, 8)) {
    drill = rng.chance(1, 2) ? Drill::kPorts : Drill::kTimers;
  } else if (!drawn) {
    return;
  }
  if (scenario.buckets_per_user != 0 || !suits_drill(plan, drill)) return;
  plan.operator_steps = static_cast<uint32_t>(drill);
  plan.survivor = plan.damaged_bits = plan.dead_drives = 0;
  plan.ops.resize(plan.ops.size() - plan.ops.size() / 4);
  lift_bucket_limit(plan);
}

}  // namespace drumlin::sim
