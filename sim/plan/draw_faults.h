// The faults of a seed's plan; part of generate().
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "placement/planner.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// What passes a link with a wrong MTU.
inline constexpr int64_t kSmallPacketBytes = 1400;

// The founders of each shard.
placement::ShardTable table_of(const Plan& plan);
// How many of the voters are in a set of nodes, as bits.
size_t count_in(uint32_t set, const std::vector<NodeId>& voters);
// Whether the scenario's faults include this name.
bool wants(const Scenario& scenario, std::string_view family);
void leave_out(Scenario& scenario, std::initializer_list<std::string_view> families);
// Adds a fault in the order of time.
void insert(Plan& plan, const Fault& fault);

// Draws a set of nodes, as bits, that has a majority of the voters of every shard.
uint32_t draw_core(Rng rng, const Plan& plan);

// Fills plan.faults. REQUIRES: plan.core.
void draw_faults(Rng rng, const Scenario& scenario, Plan& plan);

// In a third of the plans faults aim at moments of one shard. Then there are few shards, and more
// clients and operations, so that many of them meet the moment. The first: what else is drawn
// depends on these numbers. Both draw from streams of their own.
Scenario with_focus(Rng rng, const Scenario& scenario);
void draw_aims(Rng rng, const Scenario& scenario, Plan& plan);

// Adds a fault `diverge` to half of the plans that have a suitable shard. Draws from a stream of
// its own, after everything else, so that the rest of the plan does not depend on it.
void draw_divergence(Rng rng, const Scenario& scenario, Plan& plan);
// Adds the replacement of a lost disk, to two of three plans in which no other disk loses data.
// Also from a stream of its own. REQUIRES: all faults of disks have been drawn.
void draw_new_disk(Rng rng, const Scenario& scenario, Plan& plan);
// Draws a survivor for half of the suitable plans with two or three nodes.
void draw_survivor(Rng rng, const Scenario& scenario, Plan& plan);
// Damages the stores of all nodes at the end of a quarter of the suitable plans, or of all if the
// scenario names that fault first. REQUIRES: all other faults have been drawn.
void draw_damage_all(Rng rng, const Scenario& scenario, Plan& plan);
// Adds orderly stops to half of the plans, from a stream of its own.
void draw_stops(Rng rng, const Scenario& scenario, Plan& plan);
// In a quarter of the plans, nodes run the first release and are upgraded one after the other. Also
// from a stream of its own.
void draw_upgrades(Rng rng, const Scenario& scenario, Plan& plan);
// Gives the nodes of half of the plans names, with one to five faults of names. Also from a stream
// of its own.
void draw_names(Rng rng, const Scenario& scenario, Plan& plan);

}  // namespace drumlin::sim
