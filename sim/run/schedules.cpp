#include "sim/run/schedules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <stdexcept>

#include "sim/rigs/bodies/rig.h"
#include "sim/rigs/raft/schedule.h"
#include "sim/rigs/semaphore/rig.h"
#include "sim/rigs/shards/rig.h"
#include "sim/rigs/txn/rig.h"
#include "sim/rigs/wal/rig.h"

namespace drumlin::sim {
namespace {

struct Use {
  const Rig* rig;
  std::string_view subject;  // in failure classes and counts
  uint32_t every;            // one schedule per this many of Raft, as this rig is slower
};
const std::array<Use, 6> kUses = {{
    {&raft::sim::kRig, "consensus", 1},
    {&kPermitsRig, "permits", 10},
    {&kLogRig, "log", 4},
    {&kBodiesRig, "bodies", 4},
    {&kTransactionsRig, "transactions", 1},
    {&kRoutersRig, "routers", 2},
}};

Report report_of(const Plan& plan, const Use& use, const Schedule& schedule) {
  uint64_t checks = 0;
  const std::optional<Failure> failure = use.rig->play(schedule, checks, {});
  DRUMLIN_CHECK(failure);
  const std::string where = failure->command < schedule.size()
                                ? fmt::format("after \"{}\"", schedule[failure->command])
                                : "when all faults had ended";
  Report out =
      no_report(plan.seed, RunOutcome::kFail,
                fmt::format("{}/{}", failure->progress ? "liveness" : "safety", use.subject),
                fmt::format("{} (in a schedule of {}, {})", failure->what, schedule.size(), where));
  out.rig = use.rig->name;
  out.schedule = schedule;
  return out;
}

// With an observer, Raft cores are watched directly; other rigs report their events.
std::optional<Failure> play(const Use& use, const Plan& plan, const RunOptions& options,
                            uint64_t& checks) {
  RunObserver* const run_observer = options.run_observer;
  ScheduleListener listener;
  if (options.log) {
    listener.command = [&](std::string_view line) {
      options.log(observe::Level::kInfo, "> " + std::string(line));
    };
    listener.event = [&](std::string_view line) { options.log(observe::Level::kInfo, line); };
  } else if (run_observer != nullptr) {
    listener.command = [=](std::string_view line) { run_observer->on_command(line); };
    if (use.rig == &raft::sim::kRig) {
      raft::sim::Totals totals;
      const auto begins = [=](raft::sim::Cluster& cores) { run_observer->on_raft_cluster(cores); };
      return raft::sim::play(plan.schedule, totals, {listener, begins});
    }
    listener.event = [=](std::string_view line) { run_observer->on_event(line); };
  }
  return use.rig->play(plan.schedule, checks, listener);
}

std::optional<Report> play_own(const Plan& plan, const RunOptions& options,
                               std::map<std::string, uint64_t>& checks) {
  const auto use = std::find_if(kUses.begin(), kUses.end(),
                                [&](const Use& one) { return one.rig->name == plan.rig; });
  DRUMLIN_CHECK(use != kUses.end());
  try {
    if (!play(*use, plan, options, checks[std::string(use->subject)])) return std::nullopt;
  } catch (const std::invalid_argument& error) {
    return no_report(plan.seed, RunOutcome::kInconclusive, "not a schedule", error.what());
  }
  if (options.run_observer != nullptr) options.run_observer->on_violation();
  return report_of(plan, *use, plan.schedule);
}

}  // namespace

std::optional<Report> play_schedules(const Plan& plan, const RunOptions& options,
                                     std::map<std::string, uint64_t>& checks) {
  if (!plan.schedule.empty()) {
    if (auto report = play_own(plan, options, checks)) return report;
  }
  for (const Use& use : kUses) {
    const Rng root = Rng(plan.seed).stream("schedules").stream(use.rig->name);
    uint64_t& count = checks[std::string(use.subject)];
    const Player player = player_of(*use.rig);
    for (uint32_t i = 0; i < plan.schedules / use.every; ++i) {
      const Schedule schedule = use.rig->draw(root.stream(std::to_string(i)));
      if (player(schedule, count)) return report_of(plan, use, shrink(*use.rig, schedule));
    }
  }
  return std::nullopt;
}

}  // namespace drumlin::sim
