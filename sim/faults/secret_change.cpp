#include "sim/faults/secret_change.h"

#include <utility>

namespace drumlin::sim {

bool SecretChange::strike(const Fault& fault) {
  if (fault.kind != FaultKind::kChangeSecret) return false;
  if (first_ != 0) return true;
  world_.counters().injected("change_secret");
  first_ = fault.a;
  pause_ = std::chrono::milliseconds(fault.b);
  // The service manager would wait for seconds, and few changes would be finished.
  cluster_.on_exit([this](uint32_t node, Exit how) {
    if (how != Exit::kReturned) return;
    world_.at(world_.now() + 20ms, [this, node] {
      if (!ended_ && cluster_.machine(node).powered()) cluster_.boot(node);
    });
  });
  await_all_nodes();
  return true;
}

// An earlier release has only one secret, and a node that joins meanwhile needs both steps later.
void SecretChange::await_all_nodes() {
  for (uint32_t node = 1; node <= cluster_.nodes() && !ended_; ++node) {
    if (!cluster_.has_joined(node) || !cluster_.is_upgraded(node))
      return world_.at(world_.now() + 100ms, [this] { await_all_nodes(); });
  }
  reconfigure(0);
}

void SecretChange::reconfigure(uint32_t turn) {
  if (ended_) return;
  if (turn == 2 * cluster_.nodes()) {
    // A node that has joined meanwhile may still need the second step.
    for (uint32_t again = cluster_.nodes(); again < turn; ++again) {
      const uint32_t node = node_of(again);
      if (!cluster_.was_removed(node) && !cluster_.config(node).new_cluster_secret.empty())
        return reconfigure(again);
    }
    end();
    return world_.chaos().reached("sim.secret_changed");
  }
  if (turn == cluster_.nodes()) world_.counters().effective("change_secret");
  const uint32_t node = node_of(turn);
  node::Config& config = cluster_.edit_config(node);
  if (turn < cluster_.nodes()) {
    config.new_cluster_secret = "the next secret between us";
  } else if (!config.new_cluster_secret.empty()) {
    config.cluster_secret = std::exchange(config.new_cluster_secret, {});
  }
  await_restart(turn, cluster_.machine(node).boots());
}

// A process that is still starting ignores the signal, so it is repeated.
void SecretChange::await_restart(uint32_t turn, uint64_t boots) {
  if (ended_) return;
  const uint32_t node = node_of(turn);
  if (cluster_.was_removed(node)) return reconfigure(turn + 1);
  const bool restarted = cluster_.machine(node).boots() != boots;
  if (!restarted) cluster_.stop(node);
  if (!restarted || !cluster_.takes_part(node)) {
    world_.at(world_.now() + 20ms, [this, turn, boots] { await_restart(turn, boots); });
    return;
  }
  world_.at(world_.now() + pause_, [this, turn] { reconfigure(turn + 1); });
}

}  // namespace drumlin::sim
