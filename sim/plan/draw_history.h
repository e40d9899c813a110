// Draws Plan::history, whose steps sim/oracle/history/steps.h describes.
#pragma once

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// Whether the seed's plan has a history. If so, makes the phases before it short and harmless.
bool choose_history(Rng rng, Scenario& scenario);
// REQUIRES: the rest of the plan was drawn from that scenario.
void draw_history(Rng rng, const Scenario& scenario, Plan& plan);
// Whether the earlier phases leave all founders running, with all their data on sound disks.
bool suits_history(const Plan& plan);

}  // namespace drumlin::sim
