#include "sim/plan/draw_membership.h"

#include <algorithm>
#include <bit>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

// The checkers of these faults assume a fixed set of nodes.
bool needs_fixed_members(const Fault& fault) {
  return fault.kind == FaultKind::kClock || fault.kind == FaultKind::kDiverge ||
         fault.kind == FaultKind::kImage || fault.kind == FaultKind::kRollback ||
         fault.kind == FaultKind::kReplace;
}

bool destroys_data(const Fault& fault) {
  return fault.kind == FaultKind::kRot || fault.kind == FaultKind::kNewDisk;
}

bool keeps_three_copies(const Plan& plan) {
  return plan.founders() >= 3 && std::ranges::none_of(plan.faults, [](const Fault& fault) {
           return fault.kind == FaultKind::kReplicas && fault.b == 1;
         });
}

uint32_t all_of(const Plan& plan) {
  return (1U << plan.nodes) - 1;
}

class MembershipDrawer {
 public:
  MembershipDrawer(Rng rng, Plan& plan) : rng_(rng), plan_(plan) {}

  void draw() {
    // In the other half the cluster may begin or end with one copy.
    const bool three_copies = plan_.nodes >= 4 && rng_.chance(1, 2);
    plan_.joiners = plan_.nodes - between(three_copies ? 3 : 1, plan_.nodes - 1);
    plan_.zones = rng_.chance(1, 3) ? between(2, 3) : 0;
    plan_.dead_after_ms = rng_.chance(1, 2) ? between(1500, 6000) : 0;
    uint32_t at = 0;
    for (uint32_t node = plan_.founders() + 1; node <= plan_.nodes; ++node) {
      at += between(0, plan_.duration_ms / 2 / plan_.joiners);
      add(at, FaultKind::kJoin, node, between(0, 1));
    }
    for (uint32_t commands = between(1, 6); commands > 0; --commands)
      add_command(between(at / 2, plan_.duration_ms), three_copies);
    fit_other_faults();
  }

 private:
  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.between(low, high));
  }
  void add(uint32_t at, FaultKind kind, uint32_t a, int64_t b = 0, int64_t c = 0) {
    insert(plan_, {std::min(at, plan_.duration_ms), kind, a, b, c});
  }

  void add_command(uint32_t at, bool three_copies) {
    const uint32_t node = between(1, plan_.nodes);
    const auto later = at + static_cast<uint32_t>(rng_.log_uniform(100, 4000));
    const uint32_t roll = between(0, 9);
    if (roll < 3) {
      add(at, FaultKind::kDrain, node, 1);
    } else if (roll < 5) {
      add(at, FaultKind::kDrain, node);
      add(later, FaultKind::kResume, node);
    } else if (roll < (plan_.nodes >= 4 ? 7U : 9U)) {
      // There and back, so that the first command's clean-up meets the second.
      const uint32_t first = plan_.nodes >= 5 && (three_copies || rng_.chance(1, 2)) ? 5 : 1;
      add(at, FaultKind::kReplicas, node, three_copies ? 5 : first);
      if (rng_.chance(2, 3)) add(later, FaultKind::kReplicas, node, 3);
    } else {
      // Mostly with four nodes or more, so that one has no replica of the shard.
      const uint32_t to = between(1, plan_.nodes);
      const uint32_t shard = between(0, plan_.shards - 1);
      add(at, FaultKind::kMoveReplica, node, to, shard);
      add(later, FaultKind::kMoveReplica, to, node, shard);
    }
  }

  void fit_other_faults() {
    std::erase_if(plan_.faults, needs_fixed_members);
    plan_.survivor = plan_.damaged_bits = 0;
    plan_.old_nodes &= (1U << plan_.founders()) - 1;
    plan_.core = all_of(plan_);
    if (!keeps_three_copies(plan_)) {
      std::erase_if(plan_.faults, destroys_data);
      plan_.sync = LogSync::kAlways;
    }
    // In some plans a founder stays away, and must be replaced by the others.
    Plan with_dead = plan_;
    with_dead.core &= ~(1U << between(0, plan_.founders() - 1));
    with_dead.dead_after_ms = between(1500, 6000);
    if (membership_within_budget(with_dead)) plan_ = std::move(with_dead);
  }

  Rng rng_;
  Plan& plan_;
};

}  // namespace

void draw_membership(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "membership") || scenario.fault_every_ms == 0) return;
  if (plan.nodes < 2 || plan.budget == 0 || plan.kv == KvEngine::kMemory) return;
  if (!rng.chance(1, 8) && !scenario.faults.starts_with("membership")) return;
  MembershipDrawer(rng, plan).draw();
}

bool membership_within_budget(const Plan& plan) {
  if (plan.survivor != 0 || plan.damaged_bits != 0 || plan.kv == KvEngine::kMemory) return false;
  if (std::ranges::any_of(plan.faults, needs_fixed_members)) return false;
  const bool loses =
      std::ranges::any_of(plan.faults, destroys_data) || plan.sync != LogSync::kAlways;
  const uint32_t away = all_of(plan) & ~plan.core;
  if (away == 0) return !loses || keeps_three_copies(plan);
  // The first change needs proof that the absent node is upgraded, which only a shared shard gives.
  return std::has_single_bit(away) && away < 8 && plan.founders() == 3 && plan.old_nodes == 0 &&
         plan.early == 0 && plan.dead_after_ms != 0 && keeps_three_copies(plan) && !loses;
}

}  // namespace drumlin::sim
