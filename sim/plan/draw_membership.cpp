#include "sim/plan/draw_membership.h"

#include <algorithm>
#include <bit>

#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

// The other nodes refuse the node from then on.
bool brings_another_disk(const Fault& fault) {
  return fault.kind == FaultKind::kImage || fault.kind == FaultKind::kRollback ||
         fault.kind == FaultKind::kReplace;
}

bool destroys_data(const Fault& fault) {
  return fault.kind == FaultKind::kRot || fault.kind == FaultKind::kNewDisk;
}

bool is_divergence(const Fault& fault) {
  return fault.kind == FaultKind::kDiverge;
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
  MembershipDrawer(Rng rng, const Scenario& scenario, Plan& plan)
      : rng_(rng), scenario_(scenario), plan_(plan) {}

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

  // After the last join, because only a later position on record reveals an old disk.
  void add_another_disk(Plan& plan, uint32_t node) {
    const FaultKind kind = rng_.chance(1, 2) ? FaultKind::kRollback : FaultKind::kReplace;
    if (!wants(scenario_, word_of(kind))) return;
    const uint32_t earliest = kind == FaultKind::kRollback ? plan.duration_ms / 2 : 0;
    const uint32_t at = between(earliest, plan.duration_ms * 2 / 3);
    if (kind == FaultKind::kRollback) insert(plan, {at / 2, FaultKind::kImage, node});
    insert(plan, {at, kind, node, between(50, 1000)});
    plan.comeback = 0;
  }

  void fit_other_faults() {
    std::erase_if(plan_.faults, brings_another_disk);
    plan_.old_nodes &= (1U << plan_.founders()) - 1;
    plan_.core = all_of(plan_);
    if (!keeps_three_copies(plan_)) {
      std::erase_if(plan_.faults, destroys_data);
      std::erase_if(plan_.faults, is_divergence);
      plan_.sync = LogSync::kAlways;
    }
    // In some plans a founder stays away, and must be replaced by the others.
    Plan with_dead = plan_;
    const uint32_t dead = between(1, plan_.founders());
    with_dead.core &= ~(1U << (dead - 1));
    with_dead.dead_after_ms = between(1500, 6000);
    with_dead.early = with_dead.damaged_bits = 0;
    std::erase_if(with_dead.faults, is_divergence);
    if (rng_.chance(2, 3)) add_another_disk(with_dead, dead);
    if (rng_.chance(3, 4) && membership_within_budget(with_dead)) plan_ = std::move(with_dead);
  }

  Rng rng_;
  const Scenario& scenario_;
  Plan& plan_;
};

}  // namespace

void draw_membership(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "membership") || scenario.fault_every_ms == 0) return;
  if (plan.nodes < 2 || plan.budget == 0 || plan.kv == KvEngine::kMemory) return;
  if (!rng.chance(1, 5) && !scenario.faults.starts_with("membership")) return;
  MembershipDrawer(rng, scenario, plan).draw();
}

bool membership_within_budget(const Plan& plan) {
  if (plan.kv == KvEngine::kMemory) return false;
  const uint32_t away = all_of(plan) & ~plan.core;
  const auto refuses_a_needed_node = [&](const Fault& fault) {
    return brings_another_disk(fault) && (away != 1U << (fault.a - 1) || plan.comeback != 0);
  };
  if (std::ranges::any_of(plan.faults, refuses_a_needed_node)) return false;
  const bool loses = std::ranges::any_of(plan.faults, destroys_data) ||
                     plan.has(FaultKind::kDiverge) || plan.sync != LogSync::kAlways;
  if (away == 0) return !loses || keeps_three_copies(plan);
  if (plan.survivor + plan.damaged_bits != 0) return false;
  // The first change needs proof that the absent node is upgraded, which only a shared shard gives.
  return std::has_single_bit(away) && away < 8 && plan.founders() == 3 && plan.old_nodes == 0 &&
         plan.early == 0 && plan.dead_after_ms != 0 && keeps_three_copies(plan) && !loses;
}

}  // namespace drumlin::sim
