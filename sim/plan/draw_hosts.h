// Nodes that share hosts, and faults that strike a whole host; part of generate().
#pragma once

#include <array>
#include <cstdint>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

inline constexpr std::array kHostFaults = {FaultKind::kPower, FaultKind::kPause,
                                           FaultKind::kPartition, FaultKind::kStall,
                                           FaultKind::kFull};

// Whether the plan is to have hosts. If so, it narrows the scenario to what suits them.
bool choose_hosts(Rng rng, bool is_default_mix, Scenario& scenario);
// REQUIRES: the plan has all its other faults.
void draw_hosts(Rng rng, const Scenario& scenario, Plan& plan);

// Adds the faults that strike this bit set of nodes together, and those that end them. `kind`: one
// of kHostFaults, or kCrash.
void strike_together(Plan& plan, FaultKind kind, uint32_t nodes, uint32_t at_ms,
                     uint32_t length_ms);

}  // namespace drumlin::sim
