// PausedRun: a recorded run in a child process, which waits at one time of its script. It can end
// as the run of any plan that differs only from there on, and so saves a click the time before.
#pragma once

#include <string>

#include "sim/cli/children.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

class PausedRun {
 public:
  // Returns at once. `at`: 0 is when the nodes are ready. A plan without a script does not wait.
  PausedRun(const Plan& plan, Duration at, const Limits& limits);
  ~PausedRun();
  PausedRun(const PausedRun&) = delete;
  PausedRun& operator=(const PausedRun&) = delete;

  // Whether a run of `plan` would have been the same until the pause.
  bool fits(const Plan& plan) const;
  // The data for the page (explain/page.h). kExhausted: it has exceeded a limit. kAborted: it has
  // crashed. REQUIRES: fits(plan), and it is the first call.
  Result<std::string> finish(const Plan& plan);

 private:
  const Duration at_;
  const std::string past_;
  const Limits limits_;
  Children child_;
  int socket_ = -1;  // takes the new script to the child
};

}  // namespace drumlin::sim
