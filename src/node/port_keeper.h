// PortKeeper: opens and closes the ports that this node shares with others of its machine.
#pragma once

#include "node/health/condition.h"
#include "node/listeners.h"
#include "node/machine.h"

namespace drumlin::node {

class PortKeeper {
 public:
  // The shared ports of `listeners` must outlive it. `machine` may be null.
  PortKeeper(const Listeners& listeners, Machine* machine)
      : s3_(listeners.shared_s3), api_(listeners.machine_api), machine_(machine) {}

  bool has_ports() const { return s3_ != nullptr; }
  // Takes the node's present conditions. Does not yield. REQUIRES: has_ports().
  void update(health::Conditions conditions);
  // Follows the launcher's decisions until `stop`, in a fiber of its own. REQUIRES: a machine.
  void follow_launcher(Runtime& runtime, Cancellation& stop);

 private:
  SharedPort* const s3_;
  SharedPort* const api_;
  Machine* const machine_;
  Fitness fitness_ = Fitness::kNotServing;
};

}  // namespace drumlin::node
