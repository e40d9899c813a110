// ModelWorkload: one client uses the whole key-value API on a namespace and two buckets: single
// keys, batches, transactions with copies and moves, lists, counts, searches and changes. It
// repeats each write under a request id until it has a definite answer. So it knows the exact state
// despite all faults, and every answer must equal that of KeyModel ("model").
#pragma once

#include <memory>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class ModelState;

class ModelWorkload final : public Workload {
 public:
  ModelWorkload(World& world, const Plan& plan, Cluster& cluster);
  ~ModelWorkload() override;

  // Takes the plan's `model_steps`.
  void start() override;
  // Takes a few more steps, and then compares all keys and changes.
  void read_back() override;

 private:
  void spawn(bool reads_back);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  std::unique_ptr<ModelState> state_;
  uint32_t read_backs_ = 0;
};

}  // namespace drumlin::sim
