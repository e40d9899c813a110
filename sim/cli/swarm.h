// Swarm: runs many seeds, several in parallel; prints a line of JSON for each run, and a summary.
// Failures with one cause are one group, of which only some plans are kept. With a time it may also
// vary the plans that reached what few did, and shrink a plan of each group at the end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/cli/children.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

struct SwarmOptions {
  uint64_t first = 1;
  uint64_t last = 0;            // inclusive; ignored with `for_s`
  std::optional<double> for_s;  // takes seeds from `first` on until this time has passed
  size_t jobs = 1;
  uint64_t shard = 1, shards = 1;  // takes every seed that is `shard` - 1 modulo `shards`
  std::string out;                 // directory for the plans of failed runs
  std::string flags;  // those of the scenario, as the command that repeats a run has them
  std::string page;   // file for the campaign's page; empty: none
  bool stop_at_failure = false;
  double shrink_s = 0;  // for smaller plans, if runs failed; part of `for_s`
  uint32_t vary = 0;    // percentage of runs with plans that are varied from others
  // Directories, only for a build that counts edges (edges/counters.h); empty: none.
  std::string counters;  // for gcov's data of the runs that are no variations
  std::string keep;      // for the plans whose variations take the most rare edges
  Limits limits;
  bool prints_json = true;  // else only the progress, the failures and the next command
};

// Returns the exit code of the gravest outcome. SIGINT, SIGTERM and SIGHUP end it early: runs in
// progress are dropped, and summary and page are those of the others.
int swarm(const Scenario& scenario, const SwarmOptions& options);

}  // namespace drumlin::sim
