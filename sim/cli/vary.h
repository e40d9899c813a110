// Derives similar plans from a given one, so that a campaign can explore around a rare state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// A variation has other latencies, moved and repeated faults, more aims or more operations. The
// same number gives the same plan. It keeps to the damage budget (docs/SIMULATOR-REFERENCE.md) if
// `plan` does.
Plan vary(const Plan& plan, uint32_t number);

// Identifies a plan: that of `seed`, varied with each of `variations` in turn. A seed's plan is
// drawn, or comes from edges/edge_plans.h.
struct Origin {
  uint64_t seed = 0;
  std::vector<uint32_t> variations;

  Plan plan(const Scenario& scenario) const;
  // The numbers as text: "7,3".
  std::string text(std::string_view between = ",") const;
  // Parses the output of text(). kInvalidArgument for anything else.
  static Result<std::vector<uint32_t>> decode(std::string_view text);
};

}  // namespace drumlin::sim
