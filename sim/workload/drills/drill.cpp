#include "sim/workload/drills/drill.h"

#include <memory>

#include "sim/plan/draw_drill.h"
#include "sim/workload/drills/drill_operator.h"

namespace drumlin::sim {
namespace {

void carry_out(Drill drill, DrillOperator& client) {
  switch (drill) {
    case Drill::kNone:
      return;
    case Drill::kAudit:
      return audit_drill(client);
    case Drill::kServices:
      return services_drill(client);
    case Drill::kCommands:
      refusals_drill(client);
      commands_drill(client);
      return quotas_drill(client);
    case Drill::kSecrets:
      return secrets_drill(client);
    case Drill::kPorts:
      return ports_drill(client);
    case Drill::kTimers:
      return timers_drill(client);
  }
}

}  // namespace

bool run_drill(World& world, const Plan& plan, Cluster& cluster, Cluster::Nodes present) {
  const Drill drill = drill_of(plan);
  if (drill == Drill::kNone || !cluster.serves_all_features()) return false;
  std::vector<uint32_t> nodes;
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    if (cluster.was_removed(node)) continue;
    if (Cluster::holds(present, node)) {
      nodes.push_back(node);
    } else if (drill != Drill::kAudit) {
      return false;
    }
  }
  const auto done = std::make_shared<bool>(false);
  Runtime& runtime = world.client_runtime("drill");
  runtime.spawn("drill", [&world, &plan, &cluster, &runtime, nodes, drill, done] {
    DrillOperator client(world, plan, cluster, runtime, nodes);
    carry_out(drill, client);
    *done = true;
  });
  world.run_until([&] { return *done || cluster.verdict().violated(); }, kNever);
  return true;
}

}  // namespace drumlin::sim
