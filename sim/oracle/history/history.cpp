#include "sim/oracle/history/history.h"

#include "sim/oracle/history/clients.h"
#include "sim/oracle/history/operator.h"
#include "sim/oracle/history/steps.h"

namespace drumlin::sim {
namespace {

class HistoryRun {
 public:
  HistoryRun(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  void run() {
    clients_.write_all_keys();
    std::vector<std::string> lines = plan_.history;
    lines.emplace_back("settle");
    for (const std::string& line : lines) {
      if (cluster_.verdict().violated()) return;
      const std::optional<HistoryStep> step = HistoryStep::parse(line);
      if (!step) return cluster_.verdict().crash("not a step of a history: " + line);
      cluster_.log_event(line);
      world_.chaos().set_percent(step->kind == Kind::kSettle ? 0 : plan_.buggify);
      clients_.start();
      take(*step);
    }
  }

 private:
  using Kind = HistoryStep::Kind;

  void take(const HistoryStep& step) {
    NodeNumbers nodes;
    for (const uint32_t node : step.nodes) {
      if (step.kind == Kind::kJoin || fleet_.numbers().contains(node)) nodes.insert(node);
    }
    switch (step.kind) {
      case Kind::kWait:
        operator_.wait(std::chrono::milliseconds(step.amounts[0]));
        return;
      case Kind::kWrite:
        return clients_.write_one_key(step.amounts[0], step.amounts[1]);
      case Kind::kSettle:
        return settle();
      case Kind::kCut:
        return fleet_.cut_off(nodes);
      case Kind::kHeal:
        return fleet_.heal();
      case Kind::kThrottle:
        return fleet_.throttle(step.amounts[0]);
      case Kind::kUpgrade:
        return fleet_.begin_upgrade();
      case Kind::kReplicas:
        return operator_.set_replicas(step.amounts[0]);
      case Kind::kReplace:
        return operator_.replace(nodes);
      default:
        for (const uint32_t node : nodes)
          take(step, node);
    }
  }

  void take(const HistoryStep& step, uint32_t node) {
    switch (step.kind) {
      case Kind::kAwait:
        return operator_.await_ready(node);
      case Kind::kStop:
        return fleet_.stop(node);
      case Kind::kKill:
        return fleet_.kill(node);
      case Kind::kPower:
        return fleet_.cut_power(node);
      case Kind::kStart:
        return fleet_.start(node);
      case Kind::kCrash:
        return cluster_.machine(node).crash_at_io(step.amounts[0], /*power=*/true);
      case Kind::kSlow:
        return fleet_.slow_down(node, step.amounts[0]);
      case Kind::kLose:
        return fleet_.lose(node);
      case Kind::kEmpty:
        return fleet_.start_empty(node);
      case Kind::kReturn:
        return fleet_.bring_back(node);
      case Kind::kDismiss:
        return fleet_.dismiss(node);
      case Kind::kJoin:
        return fleet_.join(node);
      case Kind::kDrain:
        return operator_.drain(node);
      case Kind::kRemove:
        return operator_.remove(node);
      default:
        DRUMLIN_UNREACHABLE("a step without nodes");
    }
  }

  void settle() {
    fleet_.heal();
    for (const uint32_t node : fleet_.numbers())
      cluster_.machine(node).crash_at_io(0, false);
    fleet_.finish_upgrade();
    operator_.repair();
    clients_.read_all_keys();
  }

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  RegisterChecker checker_;
  Fleet fleet_{world_, plan_, cluster_};
  HistoryClients clients_{world_, plan_, cluster_, fleet_, checker_};
  HistoryOperator operator_{world_, cluster_, fleet_, checker_};
};

}  // namespace

void run_history(World& world, const Plan& plan, Cluster& cluster) {
  HistoryRun(world, plan, cluster).run();
}

}  // namespace drumlin::sim
