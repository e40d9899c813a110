// Edits that make a plan smaller without breaking a rule of the damage budget that it kept before.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// The plan as text without the lines that only repeat a default.
std::string short_text(const Plan& plan);

// The plan's complexity for a reader, roughly in characters of its text.
uint64_t weight(const Plan& plan);

// Whether the plan keeps to the damage budget (docs/SIMULATOR-REFERENCE.md), and its core can make
// progress.
bool within_budget(const Plan& plan);

// Changes a plan. It may leave it as it was, or make it invalid.
using Edit = std::function<void(Plan&)>;

// Edits that only truncate the plan. The run stays the same up to that point, event for event.
std::vector<Edit> cuts(const Plan& plan);

// Large edits, for failures that depend on little of the plan.
std::vector<Edit> leaps(const Plan& plan);

// Changes the seed, and many other things at once.
void leap_at_random(Plan& plan, Rng rng);

// All other edits. Each removes about 1/`parts` of the operations or faults, or simplifies one
// setting. They can be applied in any combination.
std::vector<Edit> edits(const Plan& plan, size_t parts);

}  // namespace drumlin::sim
