#include "sim/plan/draw_oracle.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/text.h"
#include "sim/plan/draw_capacity.h"
#include "sim/plan/draw_faults.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kOraclePercent = 30;

// These damage logs or metadata, whose copies the oracle does not count one by one, or their
// checkers assume a fixed set of nodes.
constexpr std::array kBudgetedFaults = {
    FaultKind::kRot,     FaultKind::kImage,   FaultKind::kRollback, FaultKind::kReplace,
    FaultKind::kNewDisk, FaultKind::kDiverge, FaultKind::kClock,    FaultKind::kMove};
// Kinds of plans, and ways to end a run.
constexpr std::array<std::string_view, 5> kBudgetedFamilies = {"theme", "survivor", "damage_all",
                                                               "membership", "capacity"};

// A restart ends the cursors and sessions of a shard, which only the S3 clients can do without.
bool has_only_s3_clients(const Plan& plan) {
  return plan.transfers + plan.revisions + plan.curator_steps + plan.ledger_steps +
             plan.model_steps + plan.tenant_steps + plan.serial_steps + plan.key_steps +
             plan.appenders + plan.races + plan.operator_steps ==
         0;
}

class IncidentDrawer {
 public:
  IncidentDrawer(Rng rng, const Scenario& scenario, Plan& plan)
      : rng_(rng), scenario_(scenario), plan_(plan) {}

  void draw() {
    choose_members();
    for (const FaultKind kind : kTroubles) {
      if (wants(scenario_, word_of(kind)) && rng_.chance(3, 4)) troubles_.push_back(kind);
    }
    for (uint32_t left = troubles_.empty() ? 0 : between(1, 3); left > 0; --left)
      add_incident(between(plan_.duration_ms / 5, plan_.duration_ms * 2 / 3));
    plan_.advice_ms = between(plan_.duration_ms / 3, plan_.duration_ms * 3 / 2);
    if (wants(scenario_, "delete_files") && rng_.chance(1, 3)) plan_.lost_objects = between(1, 3);
    choose_disaster();
  }

 private:
  // The frequent ones are listed several times.
  static constexpr std::array kTroubles = {
      FaultKind::kUnmount,     FaultKind::kUnmount,    FaultKind::kUnmount,
      FaultKind::kDriveDies,   FaultKind::kDriveDies,  FaultKind::kDriveDies,
      FaultKind::kNodeOff,     FaultKind::kNodeOff,    FaultKind::kNodeOff,
      FaultKind::kLoseNode,    FaultKind::kLoseNode,   FaultKind::kLoseNode,
      FaultKind::kDeleteFiles, FaultKind::kRotFiles,   FaultKind::kFirewall,
      FaultKind::kFirewall,    FaultKind::kDriveError, FaultKind::kDriveStall,
      FaultKind::kSwapDrives,  FaultKind::kDriveFull,  FaultKind::kDriveRollback,
      FaultKind::kDeleteFiles, FaultKind::kDeleteFiles};

  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(rng_.between(low, high));
  }
  void add(uint32_t at, FaultKind kind, uint32_t a, int64_t b = 0, int64_t c = 0) {
    insert(plan_, {std::min(at, plan_.duration_ms), kind, a, b, c});
  }

  void choose_members() {
    plan_.joiners = rng_.chance(1, 2) ? 0 : std::min(between(1, 2), plan_.nodes - 1);
    plan_.zones = rng_.chance(1, 4) ? between(2, 3) : 0;
    plan_.dead_after_ms = rng_.chance(1, 3) ? between(1500, 6000) : 0;
    plan_.old_nodes &= (1U << plan_.founders()) - 1;
    for (uint32_t node = plan_.founders() + 1; node <= plan_.nodes; ++node) {
      const uint32_t at = between(0, plan_.duration_ms / 2);
      add(at, FaultKind::kJoin, node, between(0, 1));
    }
    if (rng_.chance(1, 4)) add(0, FaultKind::kReplicas, 1, 1);
  }

  void choose_disaster() {
    // With an unsynced log, the two nodes would rightly wait for the third.
    const bool may_go_on = plan_.nodes == 3 && plan_.sync == LogSync::kAlways;
    if (may_go_on && wants(scenario_, "old_disk") && rng_.chance(1, 3)) {
      plan_.old_disk = 1;
    } else if (plan_.nodes > 1 && wants(scenario_, "lost_disks") && rng_.chance(1, 3)) {
      plan_.lost_disks = between(plan_.nodes / 2, plan_.nodes - 1);
    }
  }

  void add_incident(uint32_t at) {
    std::vector<Fault> troubles;
    // Often the same kind, as when a rack loses power or a controller fails.
    const FaultKind favourite = rng_.pick(troubles_);
    const bool of_machines = favourite == FaultKind::kLoseNode || favourite == FaultKind::kNodeOff;
    const bool is_uniform = rng_.chance(of_machines ? 2 : 1, 3);
    uint32_t node = between(1, plan_.nodes);
    for (uint32_t left = between(is_uniform ? 2 : 1, is_uniform ? 3 : 4); left > 0; --left) {
      const uint32_t when = at + between(0, 1500);
      node = is_uniform ? 1 + (node % plan_.nodes) : between(1, plan_.nodes);
      troubles.push_back(trouble(when, is_uniform ? favourite : rng_.pick(troubles_), node));
      insert(plan_, troubles.back());
    }
    for (uint32_t left = between(0, 3); left > 0; --left) {
      const Fault cause = rng_.pick(troubles);
      add_command(cause.at_ms + between(0, 2500) - std::min(cause.at_ms, 500U), cause);
    }
  }

  Fault trouble(uint32_t at, FaultKind kind, uint32_t node) {
    Fault out{std::min(at, plan_.duration_ms), kind, node};
    out.b = between(1, std::max(1U, plan_.setup_of(out.a).drives));
    out.c = between(300, 8000);
    const bool stays = rng_.chance(1, 2);
    if (kind == FaultKind::kNodeOff) out = {out.at_ms, kind, out.a, stays ? 0 : out.c};
    if (kind == FaultKind::kFirewall) out = {out.at_ms, kind, out.a, between(5000, 9000)};
    if (kind == FaultKind::kLoseNode)
      out = {out.at_ms, kind, out.a, rng_.chance(1, 3) ? 1 : 0, has_only_s3_clients(plan_) ? 1 : 0};
    if (kind == FaultKind::kRotFiles || kind == FaultKind::kDeleteFiles)
      out = {out.at_ms, kind, out.a, between(0, 999'999), between(1, 30)};
    if (kind == FaultKind::kDeleteFiles) out.d = at % 2;
    if (kind == FaultKind::kDriveError)
      out = {out.at_ms, kind, out.a, out.b, between(1, 10), at % 3};
    if (kind == FaultKind::kDriveDies || (kind == FaultKind::kUnmount && stays)) out.c = 0;
    return out;
  }

  // Mostly about the node or drive that is in trouble.
  void add_command(uint32_t at, const Fault& cause) {
    const uint32_t other = between(1, plan_.nodes);
    const uint32_t node = rng_.chance(2, 3) ? cause.a : other;
    const bool of_drive = cause.kind >= FaultKind::kDriveDies && cause.kind < FaultKind::kRotFiles;
    const int64_t bay = of_drive ? cause.b : 1;
    const uint32_t roll = between(0, 11);
    if (roll < 3) {
      add(at, FaultKind::kDrain, node, 1);
    } else if (roll < 4) {
      add(at, FaultKind::kDrain, node);
      add(at + between(100, 4000), FaultKind::kResume, node);
    } else if (roll < 6) {
      add(at, FaultKind::kReplicas, other, 1 + (2 * between(0, plan_.nodes >= 5 ? 2 : 1)));
    } else if (roll < 7) {
      add(at, FaultKind::kMoveReplica, node, other, between(0, plan_.shards - 1));
    } else if (roll < 8) {
      add(at, FaultKind::kCoding, other, plan_.has(FaultKind::kCoding) ? 0 : 4, 1);
    } else if (roll < 10) {
      add(at, FaultKind::kRemoveDrive, node, bay, rng_.chance(1, 4) ? 1 : 0);
    } else if (roll < 11) {
      add(at, FaultKind::kAddDrive, node, between(1, kMaxDrives));
    } else {
      add(at, FaultKind::kStop, node);
    }
  }

  Rng rng_;
  const Scenario& scenario_;
  Plan& plan_;
  std::vector<FaultKind> troubles_;
};

}  // namespace

bool choose_oracle(Rng rng, Scenario& scenario) {
  const Scenario usual;
  const uint32_t percent = scenario.oracle != Scenario::kDrawn ? scenario.oracle
                           : wants(scenario, "lose_node")      ? kOraclePercent
                                                               : 0;
  const bool suits = scenario.budget != 0 && scenario.fault_every_ms != 0 && scenario.ops != 0 &&
                     scenario.kv != KvEngine::kMemory && scenario.buckets_per_user == 0;
  if (!suits || rng.below(100) >= percent) return false;
  std::string faults;
  for (const std::string_view word : split(scenario.faults, ',')) {
    const auto is_it = [word](FaultKind kind) { return word_of(kind) == word; };
    if (std::ranges::none_of(kBudgetedFaults, is_it) &&
        std::ranges::count(kBudgetedFamilies, word) == 0)
      faults += std::string(word) + ",";
  }
  scenario.faults = std::move(faults);
  scenario.shards_max = std::clamp(6U, scenario.shards_min, scenario.shards_max);
  // The incidents take the place of other faults, and the repair that of operations.
  if (scenario.fault_every_ms == usual.fault_every_ms) scenario.fault_every_ms *= 3;
  if (scenario.ops == usual.ops) scenario.ops /= 2;
  if (scenario.puts == Scenario::kDrawn) scenario.puts = 60;
  return true;
}

void draw_oracle(Rng rng, const Scenario& scenario, Plan& plan) {
  plan.oracle = 1;
  plan.core = (1U << plan.nodes) - 1;
  plan.early = 0;
  if (rng.stream("workloads").chance(1, 2)) plan.operator_steps = plan.key_steps = 0;
  if (rng.stream("upgrade").chance(1, 2)) plan.old_nodes = 0;
  if (plan.buckets_per_user != 0) plan.buckets_per_user = 100;  // the loss drill needs one more
  plan.scrub_kib = Plan().scrub_kib;
  draw_drives_and_coding(rng.stream("drives"), scenario, plan);
  IncidentDrawer(rng, scenario, plan).draw();
}

void draw_final_repair(Rng rng, const Scenario& scenario, Plan& plan) {
  if (!wants(scenario, "final_repair") || scenario.fault_every_ms == 0 || plan.ops.empty()) return;
  if (plan.oracle != 0 || plan.budget == 0 || plan.kv == KvEngine::kMemory) return;
  if (!rng.chance(1, 3) && !scenario.faults.starts_with("final_repair")) return;
  // The operator does not buy larger drives.
  if (std::ranges::any_of(plan.setups, [](const NodeSetup& each) { return each.drive_kib != 0; }))
    return;
  plan.final_repair = 1;
  plan.scrub_kib = Plan().scrub_kib;  // the operator waits for a deep verification
}

bool oracle_sees_all(const Plan& plan) {
  const auto needs_cursors = [&](const Fault& fault) {
    return fault.kind == FaultKind::kLoseNode && fault.c != 0 && !has_only_s3_clients(plan);
  };
  return plan.kv != KvEngine::kMemory &&
         plan.early + plan.survivor + plan.damaged_bits + plan.dead_drives == 0 &&
         plan.budget != 0 && plan.core == (1U << plan.nodes) - 1 && plan.uses_capacity() &&
         plan.scrub_kib == Plan().scrub_kib &&
         std::ranges::none_of(kBudgetedFaults, [&](FaultKind kind) { return plan.has(kind); }) &&
         std::ranges::none_of(plan.faults, needs_cursors);
}

}  // namespace drumlin::sim
