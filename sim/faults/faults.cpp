#include "sim/faults/faults.h"

namespace drumlin::sim {
namespace {

std::chrono::milliseconds ms(uint32_t n) {
  return std::chrono::milliseconds(n);
}

}  // namespace

FaultDriver::FaultDriver(World& world, const Plan& plan, Cluster& cluster)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      environment_(world, plan, cluster),
      swaps_(world, cluster),
      names_(world, cluster),
      membership_(world, plan, cluster),
      drives_(world, plan, cluster),
      triggered_(world, plan, cluster, [this](const Fault& fault) { strike(fault); }),
      liveness_(world, cluster),
      back_(world.stream("power is back")),
      supervisor_(world.stream("supervisor")) {
  cluster_.on_exit([this](uint32_t node, Exit how) { exited(node, how); });
}

void FaultDriver::schedule() {
  world_.chaos().set_percent(plan_.buggify);
  triggered_.begin();
  for (const Fault& fault : plan_.faults) {
    world_.at(world_.now() + ms(fault.at_ms), [this, &fault] {
      if (!healed_) strike(fault);
    });
  }
}

void FaultDriver::held(const Holds::Hold& hold, HoldRule::Then then) {
  liveness_.held(hold);
  triggered_.held(hold, then);
}

SimNetwork::Hosts FaultDriver::members(uint32_t bits, bool in) const {
  SimNetwork::Hosts out;
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (((bits >> (n - 1)) & 1) == (in ? 1u : 0u)) out.push_back(cluster_.machine(n).ip());
  }
  return out;
}

// The node dies at the completion of its b-th disk call from now.
void FaultDriver::arm(const Fault& fault) {
  if (fault.a < 1 || fault.a > cluster_.nodes() || !cluster_.running(fault.a)) return;
  const auto calls = static_cast<uint64_t>(std::max<int64_t>(1, fault.b));
  cluster_.machine(fault.a).crash_at_io(
      calls, fault.kind != FaultKind::kCrash && cluster_.may_lose_syncs(fault.a));
  armed_[fault.a] = fault.kind;
}

// The simulated service manager restarts a node that has halted. A node with a damaged disk stays
// down after some attempts, as it needs an operator.
void FaultDriver::exited(uint32_t node, Exit how) {
  if (how == Exit::kPowerOff) power_lost(node);
  if (how != Exit::kHalted && how != Exit::kReturned) return;
  const auto pause = std::chrono::milliseconds(supervisor_.log_uniform(100, 3000));
  if (cluster_.is_damaged(node) && ++refused_[node] > 100) return;
  world_.at(world_.now() + pause, [this, node] {
    if (!Cluster::holds(outside_, node) && cluster_.machine(node).powered()) cluster_.boot(node);
  });
}

void FaultDriver::power_lost(uint32_t node) {
  const auto armed = armed_.find(node);
  if (armed == armed_.end() || armed->second != FaultKind::kPowerAll) return;
  armed_.clear();
  world_.counters().injected("power_all");
  bool felt = false;
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    cluster_.machine(n).crash_at_io(0, false);
    felt = felt || cluster_.machine(n).disk().unsynced_changes() > 0;
    cluster_.cut_power(n);
    boot_in(static_cast<uint32_t>(back_.log_uniform(20, 2500)), n);
  }
  if (felt) world_.counters().effective("power_all");
}

// If the armed fault has not killed the node yet, because of too little I/O, it dies now: a planned
// restart always follows a death.
void FaultDriver::restart(uint32_t node) {
  Machine& machine = cluster_.machine(node);
  const auto armed = armed_.find(node);
  if (machine.running() && armed != armed_.end()) {
    const FaultKind kind = armed->second;
    machine.crash_at_io(0, false);
    kind == FaultKind::kCrash ? machine.kill() : cluster_.cut_power(node);
    if (kind == FaultKind::kPowerAll) {
      power_lost(node);
    } else {
      boot_in(50, node);
    }
    armed_.erase(node);
    return;
  }
  // The node died of another fault. Disarm this one, as there is no planned restart after it.
  machine.crash_at_io(0, false);
  armed_.erase(node);
  cluster_.boot(node);
}

// Nodes that are down stay so: the fault that has ended them also starts them.
void FaultDriver::kill_all(uint32_t down_ms) {
  world_.counters().both("kill_all");
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (!cluster_.running(n)) continue;
    cluster_.machine(n).kill();
    boot_in(down_ms, n);
  }
}

void FaultDriver::strike(const Fault& fault) {
  if (on_strike_) on_strike_(fault);
  if (!intercept_(fault)) carry_out(fault);
  liveness_.struck(fault);
}

void FaultDriver::carry_out(const Fault& fault) {
  const auto valid = [&](int64_t node) { return node >= 1 && node <= cluster_.nodes(); };
  if (uneven_.strike(fault)) return;
  if (environment_.strike(fault) || swaps_.strike(fault) || names_.strike(fault) ||
      membership_.strike(fault) || drives_.strike(fault))
    return;
  if (messages_.strike(fault) || secret_.strike(fault)) return;
  switch (fault.kind) {
    case FaultKind::kCrash:
    case FaultKind::kPower:
    case FaultKind::kPowerAll:
      arm(fault);
      break;
    case FaultKind::kKillAll:
      kill_all(static_cast<uint32_t>(fault.b));
      break;
    case FaultKind::kStop:
      if (valid(fault.a)) cluster_.stop(fault.a);
      break;
    case FaultKind::kUpgrade:
      if (valid(fault.a)) cluster_.upgrade(fault.a);
      break;
    case FaultKind::kRestart:
      if (valid(fault.a)) restart(fault.a);
      break;
    case FaultKind::kPartition:
      world_.network().partition(members(fault.a, true), members(fault.a, false),
                                 static_cast<size_t>(fault.b));
      break;
    case FaultKind::kOneWay:
      world_.counters().injected("one_way");
      felt_before_ = world_.counters().get("partition").effective;
      one_way_ = true;
      world_.network().block(members(fault.a, true), members(fault.a, false),
                             static_cast<size_t>(fault.b));
      break;
    case FaultKind::kHeal:
      end_partitions();
      break;
    case FaultKind::kCut:
      if (valid(fault.a) && valid(fault.b)) {
        world_.network().cut({cluster_.machine(fault.a).ip()},
                             {cluster_.machine(static_cast<uint32_t>(fault.b)).ip()});
      }
      break;
    case FaultKind::kDiverge:
      if (valid(fault.a)) cluster_.diverge(fault.a, static_cast<uint32_t>(fault.b));
      break;
    default:
      break;
  }
}

void FaultDriver::boot_in(uint32_t delay_ms, uint32_t node) {
  world_.at(world_.now() + ms(delay_ms), [this, node] {
    if (!healed_) cluster_.boot(node);
  });
}

void FaultDriver::end_partitions() {
  world_.network().heal_site(cluster_.site());
  if (std::exchange(one_way_, false) &&
      world_.counters().get("partition").effective > felt_before_) {
    world_.counters().effective("one_way");
  }
}

void FaultDriver::heal(Cluster::Nodes core) {
  healed_ = true;
  armed_.clear();  // otherwise the end of a node outside the core would cut the power of all others
  end_partitions();
  environment_.clear();
  swaps_.end();
  names_.end();
  uneven_.end();
  messages_.end();
  secret_.end();
  membership_.end();
  drives_.end();
  triggered_.end();
  world_.chaos().set_percent(0);
  outside_ = cluster_.everybody() & ~core;
  Rng fate = world_.stream("outside");
  SimNetwork::Hosts cut_off;
  SimNetwork::Hosts others;
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (!Cluster::holds(outside_, n)) {
      others.push_back(cluster_.machine(n).ip());
    } else if (fate.chance(1, 2)) {
      cut_off.push_back(cluster_.machine(n).ip());
      isolated_ |= 1U << (n - 1);
    } else {
      cut_power(1u << (n - 1));
    }
  }
  if (!cut_off.empty()) world_.network().partition(cut_off, others);
  if (cluster_.site() == 0) world_.keep_clients_from(cut_off);
  cluster_.boot_all(core);
}

void FaultDriver::bring_back() {
  outside_ = 0;
  world_.network().heal_site(cluster_.site());
  if (cluster_.site() == 0) world_.keep_clients_from({});
  cluster_.boot_all(cluster_.everybody());
}

void FaultDriver::stop_in_order(Cluster::Nodes set) {
  outside_ |= set;
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (!Cluster::holds(set, n)) continue;
    // No process can end while one of its calls hangs. The long stalls of members are over, because
    // convergence waits for them, but not those of a node that was removed.
    for (const DevicePtr& device : cluster_.machine(n).drives().working())
      device->stalled_until = {};
    cluster_.stop(n);
  }
}

void FaultDriver::start(Cluster::Nodes set) {
  outside_ &= ~set;
  cluster_.boot_all(set);
}

void FaultDriver::cut_power(Cluster::Nodes set) {
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (!Cluster::holds(set, n)) continue;
    cluster_.machine(n).crash_at_io(0, false);
    cluster_.cut_power(n);
  }
}

}  // namespace drumlin::sim
