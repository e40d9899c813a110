// RefusalChecker: checks that nodes refuse requests only for a reason. A cluster without faults
// (LivenessTracker::calm_since) must not answer with a 5xx. An internal error is a violation at any
// time, unless it only says that the request's outcome is unknown.
//
// It observes the run, and forwards all calls to the next observer.
#pragma once

#include <map>

#include "sim/check/liveness_tracker.h"
#include "sim/check/verdict.h"
#include "sim/run/run_observer.h"

namespace drumlin::sim {

class RefusalChecker final : public RunObserver {
 public:
  // All arguments must outlive the checker. `next` may be null.
  RefusalChecker(World& world, Verdict& verdict, LivenessTracker& liveness, RunObserver* next)
      : world_(world), verdict_(verdict), liveness_(liveness), next_(next) {}

  void on_begin(World& world, Cluster& cluster) override;
  void on_phase(std::string_view phase) override;
  void on_fault(const Fault& fault) override;
  void on_request(uint32_t client, const Op& op, uint32_t node) override;
  void on_response(uint32_t client, const S3Answer& answer) override;
  void on_violation() override;

 private:
  struct Question {
    uint32_t node = 0;
    Instant at{};
  };

  World& world_;
  Verdict& verdict_;
  LivenessTracker& liveness_;
  RunObserver* const next_;
  Cluster* cluster_ = nullptr;
  std::map<uint32_t, Question> questions_;  // the last request of each client
};

}  // namespace drumlin::sim
