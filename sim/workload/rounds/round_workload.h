// RoundWorkload: one client that plays rounds (round.h) of the plan's kind (sim/plan/rounds.h).
#pragma once

#include <cstdint>
#include <memory>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/rounds/round.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class RoundWorkload final : public Workload {
 public:
  RoundWorkload(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  void start() override;
  // Compares the last round, unless a write of it had no answer.
  void read_back() override;

 private:
  void spawn(void (RoundWorkload::*body)(RoundClient&));
  void play(RoundClient& client);
  void compare_last(RoundClient& client);
  std::unique_ptr<Round> new_round(Rng& rng);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  CallRecorder unchecked_{{}, false};  // the rounds have models of their own
  std::unique_ptr<Round> round_;
  uint32_t rounds_ = 0;
};

}  // namespace drumlin::sim
