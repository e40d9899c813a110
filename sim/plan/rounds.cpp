#include "sim/plan/rounds.h"

#include <array>

#include "sim/plan/draw_drill.h"
#include "sim/plan/old_release.h"

namespace drumlin::sim {
namespace {

bool can_own_users(const Plan& plan) {
  return has_rounds(plan) && plan.old_nodes == 0 && plan.buckets_per_user == 0 &&
         plan.curator_steps + plan.tenant_steps + plan.key_steps == 0 &&
         !plan.has(FaultKind::kRecreate);
}

}  // namespace

bool has_rounds(const Plan& plan) {
  return plan.operator_steps != 0 && drill_of(plan) == Drill::kNone;
}

RoundKind round_kind(const Plan& plan) {
  if (!has_rounds(plan)) return RoundKind::kNone;
  if (has_first_release(plan)) return RoundKind::kNone;
  Rng rng = Rng(plan.seed).stream("round kind");
  if (round_owns_users(plan)) return rng.chance(1, 5) ? RoundKind::kIam : RoundKind::kUsers;
  // The limit applies to root too, so the other kinds would not get their buckets.
  // Below the newest feature level, it is mostly the table of users that works differently.
  if (plan.buckets_per_user != 0 || (plan.old_nodes != 0 && rng.chance(1, 2)))
    return rng.chance(1, 2) ? RoundKind::kIam : RoundKind::kUsers;
  constexpr std::array kKinds = {RoundKind::kIam,      RoundKind::kUsers,     RoundKind::kVersions,
                                 RoundKind::kVersions, RoundKind::kLifecycle, RoundKind::kVersions,
                                 RoundKind::kIam,      RoundKind::kLifecycle};
  return rng.pick(kKinds);
}

uint32_t round_steps(const Plan& plan) {
  return plan.operator_steps * 3 / 2;
}

bool round_has_backups(const Plan& plan) {
  return round_kind(plan) == RoundKind::kVersions &&
         Rng(plan.seed).stream("round backups").chance(2, 3);
}

bool round_owns_users(const Plan& plan) {
  return plan.users == 0 && can_own_users(plan);
}

void draw_rounds(Rng rng, Plan& plan) {
  // Their checks need progress at the end. With an oracle, the faults that are drawn may give up
  // the catalogue unless the plan had rounds by then.
  const bool may_add =
      plan.operator_steps == 0 && plan.budget != 0 && plan.oracle == 0 && !plan.ops.empty();
  if (plan.old_nodes != 0 && may_add && rng.chance(1, 4)) plan.operator_steps = 15;
  if (!can_own_users(plan) || !rng.chance(1, 4)) return;
  plan.users = 0;
  for (auto& op : plan.ops) {
    if (op.kind >= OpKind::kIntrude) op.kind = OpKind::kHead;
  }
}

}  // namespace drumlin::sim
