// Workload: a group of simulated clients, with the checks of their answers. A run starts each
// workload, stops it when the plan's time is over, and calls read_back() after each recovery.
//
// No method blocks: start() and read_back() spawn fibers, and done() reports when they have ended.
#pragma once

#include <cstddef>

#include "base/rng.h"
#include "base/time.h"

namespace drumlin::sim {

// The pause between two operations of a client that has no planned times. Most are short, so that
// operations overlap; the few long ones let timers and faults act in between.
inline Duration think_time(Rng& rng) {
  return rng.duration_between(Duration(0), rng.chance(1, 6) ? 800ms : 20ms);
}

class Workload {
 public:
  Workload() = default;
  virtual ~Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  // Starts the clients, if the plan has work for them.
  virtual void start() = 0;
  // Clients finish their current operation, and start no other.
  void stop() { stopped_ = true; }
  // Checks that the cluster still has all that it acknowledged. Retries until it gets answers.
  virtual void read_back() = 0;
  bool done() const { return busy_ == 0; }

 protected:
  bool stopped_ = false;
  size_t busy_ = 0;  // client fibers that are running
};

}  // namespace drumlin::sim
