#include "sim/faults/names.h"

#include <algorithm>
#include <chrono>

namespace drumlin::sim {

bool NameFaults::strike(const Fault& fault) {
  const bool valid = fault.a >= 1 && fault.a <= cluster_.nodes();
  const auto b = std::chrono::milliseconds(fault.b);
  const std::string name = name_of_node(fault.a, cluster_.site());
  switch (fault.kind) {
    case FaultKind::kNameLost:
      if (valid) world_.names().lose(name, world_.now() + b, fault.c != 0);
      return true;
    case FaultKind::kNameSlow:
      if (valid) {
        world_.names().slow_down(name, b, world_.now() + std::chrono::milliseconds(fault.c));
      }
      return true;
    case FaultKind::kMove:
      if (valid) take_down(fault);
      return true;
    default:
      return false;
  }
}

void NameFaults::end() {
  ended_ = true;
  world_.names().heal();
}

void NameFaults::take_down(const Fault& fault) {
  world_.counters().injected("move");
  cluster_.machine(fault.a).kill();
  const auto down = std::chrono::milliseconds(std::max<int64_t>(1, fault.b));
  const auto stale = std::chrono::milliseconds(fault.c);
  world_.at(world_.now() + down, [this, node = fault.a, stale] {
    if (ended_) return;
    cluster_.machine(node).kill();  // another fault may have restarted it
    // A killed process is removed after this event.
    world_.at(world_.now() + std::chrono::milliseconds(1), [this, node, stale] {
      if (!ended_) move(node, stale);
    });
  });
}

void NameFaults::move(uint32_t node, Duration stale) {
  Machine& machine = cluster_.machine(node);
  if (!machine.running()) {
    const std::string former = machine.ip();
    machine.move(/*refuses=*/fate_.chance(1, 2));
    world_.names().keep_former(name_of_node(node, cluster_.site()), former,
                               /*alone=*/fate_.chance(1, 2), world_.now() + stale);
  }
  cluster_.boot(node);
}

}  // namespace drumlin::sim
