// A standby and remotes beside the plan's cluster; part of generate().
#pragma once

#include <string>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

struct SiteChoice {
  bool standby = false;
  bool remotes = false;
  // The plan gets no other clients, so that roles can change during all of its faults.
  bool only_site_clients = false;

  bool any() const { return standby || remotes; }
};

// If it chooses any, it narrows the scenario to what suits them.
SiteChoice choose_sites(Rng rng, bool is_default_mix, Scenario& scenario);
// The scenario from which the standby's own plan is drawn.
Scenario scenario_of_standby(Rng rng, const Scenario& scenario, const Plan& primary);
// REQUIRES: the plan is complete otherwise, and has the standby's plan if one was chosen.
void draw_sites(Rng rng, const SiteChoice& choice, const Scenario& scenario, Plan& plan);

// What the plan has that no checker can judge together with its standby or remotes. Empty: nothing.
std::string why_not_with_sites(const Plan& plan);

}  // namespace drumlin::sim
