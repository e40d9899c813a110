#include "sim/oracle/supervision.h"

#include <utility>

#include "sim/oracle/advised_operator.h"
#include "sim/oracle/disaster_drill.h"
#include "sim/oracle/loss_drill.h"

namespace drumlin::sim {
namespace {

// Each node that is replaced takes ten seconds of silence, and a stalled drive over thirty.
constexpr Duration kRepairLimit = 120s;

}  // namespace

struct Supervision::Parts {
  World& world;
  const Plan& plan;
  Cluster& cluster;
  QuietTime quiet{world, cluster};
  Oracle oracle{world, plan, cluster};
  Hardware hardware{world, cluster, oracle, quiet};
  ClaimChecker claims{world, cluster, oracle, quiet};
  AdvisedOperator administrator{world, plan, cluster, oracle, hardware, claims};
  LossDrill losses{world, plan, cluster, oracle};
  DisasterDrill disaster{world, plan, cluster, oracle, hardware};
  bool hides_data = false;
};

Supervision::Supervision(World& world, const Plan& plan, Cluster& cluster)
    : parts_(new Parts{world, plan, cluster}) {}

Supervision::~Supervision() = default;

void Supervision::start() {
  parts_->administrator.start();
}

void Supervision::take_over(Cluster::Nodes present) {
  parts_->world.chaos().reached("sim.final_repair");
  parts_->hardware.take_over(present);
  parts_->hides_data = true;
  start();
}

bool Supervision::strike(const Fault& fault) {
  parts_->quiet.struck(fault);
  const bool taken = parts_->hardware.strike(fault) || parts_->administrator.strike(fault);
  if ((taken && fault.kind != FaultKind::kAddDrive) || fault.kind == FaultKind::kDriveError ||
      fault.kind == FaultKind::kDriveStall)
    parts_->hides_data = true;
  return taken;
}

void Supervision::held(const Holds::Hold& hold) {
  parts_->quiet.held(hold);
}

void Supervision::before_removal(uint32_t node, const SimDisk& disk, const drives::FileId& id) {
  parts_->oracle.before_removal(node, disk, id);
}

bool Supervision::hides_data() const {
  return parts_->hides_data;
}

bool Supervision::wait(const std::string& checker, const std::function<bool()>& done,
                       const std::function<std::string()>& why_not) {
  Verdict& verdict = parts_->cluster.verdict();
  World& world = parts_->world;
  verdict.evaluated(checker);
  if (!world.run_until([&] { return verdict.violated() || done(); }, world.now() + kRepairLimit))
    verdict.liveness(checker, why_not());
  return !verdict.violated();
}

bool Supervision::repair(std::function<bool()> commands_done,
                         const std::function<bool()>& is_in_vain) {
  AdvisedOperator& administrator = parts_->administrator;
  parts_->hardware.end();
  administrator.finish(std::move(commands_done));
  const bool repaired = wait(
      "advice", [&] { return is_in_vain() || administrator.done(); },
      [&] { return "the cluster does not become healthy: " + administrator.trouble(); });
  parts_->claims.stop();
  parts_->hides_data = false;
  return repaired;
}

bool Supervision::await(const DrillSteps& steps) {
  return wait(
      steps.name(), [&] { return steps.done(); },
      [&] { return "the operator still " + steps.activity; });
}

bool Supervision::restart_in_order() {
  Cluster& cluster = parts_->cluster;
  Cluster::Nodes running = 0;
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    if (!cluster.running(node)) continue;
    running |= 1U << (node - 1);
    cluster.stop(node);
  }
  const auto stopping = [&] { return cluster.still_stopping(running); };
  if (!wait(
          "stop", [&] { return stopping().empty(); }, stopping)) {
    return false;
  }
  cluster.boot_all(running);
  return true;
}

bool Supervision::lose_objects(const std::function<bool()>& converge) {
  LossDrill& drill = parts_->losses;
  drill.store_objects();
  if (!await(drill.steps()) || !converge()) return false;
  // Nodes keep new files open. Without a restart they can still read them after their deletion.
  const bool restarts = parts_->world.stream("restart before the loss").chance(3, 4);
  if (restarts && !(restart_in_order() && converge())) return false;
  parts_->hides_data = true;
  drill.lose_objects();
  return await(drill.steps()) && converge();
}

void Supervision::survive_a_disaster() {
  DisasterDrill& drill = parts_->disaster;
  if (!drill.strike()) return;
  parts_->hides_data = true;
  if (!await(drill.steps())) return;
  parts_->administrator.start();
  drill.give_up_unfetched(parts_->administrator.accepted_costs());
  if (!repair([] { return true; }) || !await(drill.steps())) return;
  drill.judge(parts_->administrator.accepted_costs());
  await(drill.steps());
}

void Supervision::stop_judging() {
  parts_->oracle.stop_judging();
}

void Supervision::conclude(const std::function<bool()>& converge) {
  AdvisedOperator& administrator = parts_->administrator;
  const Plan& plan = parts_->plan;
  parts_->oracle.audit();
  administrator.ask_for_tolerance();
  const bool answered = wait(
      "loss", [&] { return administrator.done(); }, [] { return "no node says what it survives"; });
  if (!answered || (plan.lost_objects != 0 && !lose_objects(converge))) return;
  if (plan.lost_disks + plan.old_disk != 0) survive_a_disaster();
}

}  // namespace drumlin::sim
