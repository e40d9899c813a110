// `drumlin-sim enumerate`: searches small cases of transactions completely, each in a child
// process, and prints a line of JSON for each.
#pragma once

#include <string>
#include <vector>

#include "sim/cli/children.h"

namespace drumlin::sim {

struct EnumerateOptions {
  std::vector<std::string> names;  // of cases; empty: all
  bool quick = false;              // only those that the unit test searches
  bool list = false;               // only describe the cases
  std::string out = "build/sim-failures";
  Limits limits;
};

// Returns the gravest exit code of the cases.
int enumerate_cases(const EnumerateOptions& options);

}  // namespace drumlin::sim
