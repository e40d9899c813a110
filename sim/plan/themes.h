// Themes: half of the plans concentrate on one subject; part of generate().
//
// Some states need several conditions at once, such as a short log, a long absence and a crash
// during the snapshot that follows. Independent draws rarely combine them. A theme chooses such
// settings, unless the scenario sets them, and adds such fault sequences within the damage budget.
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

enum class Theme : uint8_t {
  kNone,
  kSnapshots,      // short logs, long absences, crashes when a snapshot is installed
  kRecovery,       // short logs and many starts, above all of a node that has lost data
  kOldDisk,        // a node that returns on an old copy of its disk, while nodes restart
  kSpace,          // a small reserve, and a disk that stays nearly full
  kClocks,         // clocks that are wrong together, or cut off from the others
  kLastingClocks,  // all clocks are wrong for longer than a step takes to count
  kHalfDead,       // before all other faults, the links of a node pass only small packets
  kBuckets,        // deletions and listings of buckets, with most rare branches
  kTransactions,   // many transactions on few shards, with most rare branches
};

// kNone unless the scenario's faults include "theme".
Theme draw_theme(Rng rng, const Scenario& scenario);
Scenario with_theme(Theme theme, Scenario scenario);
// REQUIRES: draw_faults() has run.
void draw_theme_faults(Rng rng, Theme theme, Plan& plan);
// Puts faults before all others, which it delays. REQUIRES: those have all been drawn.
void draw_theme_prelude(Rng rng, Theme theme, Plan& plan);

}  // namespace drumlin::sim
