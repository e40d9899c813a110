// Run: runs one plan to its verdict, in this process.
//
//   schedules Raft cores alone, without nodes: see sim/rigs/raft/schedule.h. A plan without operations
//             ends here
//   prepare   all nodes start, and the plan's buckets are created; without faults
//   clock     clients work and faults occur, as planned
//   end       all faults end, but only the plan's core runs: a majority of the voters of every
//             shard. The other nodes are dead or isolated, for good or until the core has made
//             progress without them. At last all remaining nodes lose power once more, and may lose
//             their majority or have their metadata damaged (salvage_drill.h). After each
//             step every client must end, every shard get a leader, replicas catch up, and every
//             key be readable within kHealLimit, or it is a liveness violation. Without a budget no
//             progress is required
//   judge     the checks that need the whole history
//   sites     the steps with a standby or remotes that are left: see sim/plan/site_steps.h
//
// A plan with a script has a simpler run: see sim/script/script_run.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "observe/log.h"
#include "sim/check/verdict.h"
#include "sim/plan/plan.h"
#include "sim/run/run_observer.h"
#include "sim/runtime/trace.h"
#include "sim/workload/s3_workload.h"

namespace drumlin::sim {

struct Meter;

enum class RunOutcome : uint8_t { kPass, kFail, kInconclusive };

struct Report {
  uint64_t seed = 0;
  RunOutcome outcome = RunOutcome::kInconclusive;
  // "safety/linearizable", "liveness/converge", "crash/halt"; inconclusive: why.
  std::string failure_class;
  std::string detail;
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  OpCounts ops;
  std::map<std::string, FaultCount, std::less<>> faults;
  std::map<std::string, uint64_t> evaluations;
  // Rare branches, and buggify points that took effect.
  std::map<std::string, uint64_t, std::less<>> probes;
  double simulated_s = 0;
  // Of a failure of one part alone: which, and what happened to it (sim/rigs/rig.h).
  std::string rig;
  std::vector<std::string> schedule;
  // What the simulator did that no line of the plan names, in words. It is not in the JSON.
  std::vector<std::string> own_steps;

  // The report for scripts: see docs/SIMULATOR.md. `replay`: the command that repeats the run.
  std::string to_json(double wall_s, const std::string& replay) const;
  int exit_code() const;
  // Makes a run without a violation inconclusive, unless its checkers had enough to judge.
  void require_evidence(const Plan& plan);
  // Makes the run inconclusive, because its plan has destroyed more than any store could survive.
  void call_not_survivable(const std::string& why);
};

struct RunOptions {
  Trace::Options trace = {};
  observe::LogSink log = {};            // receives the nodes' logs; may be null
  RunObserver* run_observer = nullptr;  // follows the run; may be null
  uint32_t observed_site = 0;           // whose nodes and faults it is told of
  Meter* meter = nullptr;               // of sim/runtime/world.h; may be null
  bool only_warnings = false;           // for `log`, with a script
  // If set, a script that has failed goes on to its end, so that the observer sees the consequences.
  // This gets the report first, because the nodes or the checkers may crash afterwards.
  std::function<void(const Report&)> on_early_verdict = {};
  // A script calls this once: before its actions at `pause_at`, or earlier if it has failed. It may
  // change the plan's lines from that time on, and the run is as if they had been there all along.
  std::function<void()> on_pause = {};
  Duration pause_at{};
};

// `trace_out`: if not null, gets the recorded trace.
Report run(const Plan& plan, const RunOptions& options,
           std::vector<Trace::Entry>* trace_out = nullptr);

// The report of a run that has ended. It fails if the verdict does, and passes otherwise.
Report report_of(World& world, const Verdict& verdict, const OpCounts& ops);

// The report for a run that gave none: the child crashed, was killed, or ran out of time.
Report no_report(uint64_t seed, RunOutcome outcome, std::string failure_class, std::string detail);

inline constexpr int kExitHeld = 0;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitSafety = 10;
inline constexpr int kExitLiveness = 11;
inline constexpr int kExitCrash = 12;
inline constexpr int kExitNotDeterministic = 13;
inline constexpr int kExitInconclusive = 14;
inline constexpr int kExitResources = 15;

}  // namespace drumlin::sim
