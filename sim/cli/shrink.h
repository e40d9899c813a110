// Shrinks a failing plan as far as possible while it still fails in the same way.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "sim/cli/children.h"

namespace drumlin::sim {

struct ShrinkOptions {
  std::string plan;  // file
  std::string out;   // file; receives each plan that is better than the last
  double for_s = 60;
  size_t jobs = 1;
  Limits limits;
  bool prints_json = true;
  bool same_cause = false;                       // also require the same cause_of() (causes.h)
  std::function<void(const std::string&)> tell;  // gets a line for each better plan; may be empty
  std::function<bool()> stop;  // ends the search; polled about every second; may be empty
};

struct Shrunk {
  // The failure's exit code; kExitUsage if the plan does not fail, and kExitNotDeterministic if it
  // fails in different ways.
  int exit_code = 0;
  std::string why;      // why there is no smaller plan; otherwise empty
  uint64_t events = 0;  // of the smallest plan's run
  std::string detail;   // its violation
  std::string summary;  // a line of JSON
};
Shrunk smallest_plan(const ShrinkOptions& options);

// The `shrink` command: prints the result, and returns the exit code.
int shrink(ShrinkOptions options);

}  // namespace drumlin::sim
