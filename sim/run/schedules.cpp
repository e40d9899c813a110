#include "sim/run/schedules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <stdexcept>

#include "base/text/text.h"
#include "sim/rigs/bodies/rig.h"
#include "sim/rigs/raft/schedule.h"
#include "sim/rigs/requests/rig.h"
#include "sim/rigs/semaphore/rig.h"
#include "sim/rigs/shards/rig.h"
#include "sim/rigs/txn/rig.h"
#include "sim/rigs/wal/rig.h"

namespace drumlin::sim {
namespace {

struct Use {
  const Rig* rig;
  std::string_view subject;  // in failure classes and counts
  uint32_t percent;          // of Plan::schedules, by its yield: see decision 0106
};
const std::array<Use, 7> kUses = {{
    {&raft::sim::kRig, "consensus", 150},
    {&kPermitsRig, "permits", 10},
    {&kLogRig, "log", 50},
    {&kBodiesRig, "bodies", 50},
    {&kTransactionsRig, "transactions", 100},
    {&kRoutersRig, "routers", 60},
    {&kRequestsRig, "requests", 25},
}};

Report report_of(const Plan& plan, std::string_view rig, std::string_view subject,
                 const Schedule& schedule, const Failure& failure) {
  const std::string where = failure.command < schedule.size()
                                ? fmt::format("after \"{}\"", schedule[failure.command])
                                : "when all faults had ended";
  Report out =
      no_report(plan.seed, RunOutcome::kFail,
                fmt::format("{}/{}", failure.progress ? "liveness" : "safety", subject),
                fmt::format("{} (in a schedule of {}, {})", failure.what, schedule.size(), where));
  out.rig = rig;
  out.schedule = schedule;
  return out;
}

Report report_of(const Plan& plan, const Use& use, const Schedule& schedule) {
  uint64_t checks = 0;
  const std::optional<Failure> failure = use.rig->play(schedule, checks, {});
  DRUMLIN_CHECK(failure);
  return report_of(plan, use.rig->name, use.subject, schedule, *failure);
}

ScheduleListener listener_of(const RunOptions& options) {
  ScheduleListener listener;
  if (options.log) {
    listener.command = [&](std::string_view line) {
      options.log(observe::Level::kInfo, "> " + std::string(line));
    };
    listener.event = [&](std::string_view line) { options.log(observe::Level::kInfo, line); };
  } else if (RunObserver* const observer = options.run_observer) {
    listener.command = [=](std::string_view line) { observer->on_command(line); };
    listener.event = [=](std::string_view line) { observer->on_event(line); };
  }
  return listener;
}

// With an observer, Raft cores are watched directly; other rigs report their events.
std::optional<Failure> play(const Use& use, const Plan& plan, const RunOptions& options,
                            uint64_t& checks) {
  RunObserver* const observer = options.run_observer;
  ScheduleListener listener = listener_of(options);
  if (options.log || observer == nullptr || use.rig != &raft::sim::kRig)
    return use.rig->play(plan.schedule, checks, listener);
  listener.event = {};
  raft::sim::Totals totals;
  const auto begins = [=](raft::sim::Cluster& cores) { observer->on_raft_cluster(cores); };
  return raft::sim::play(plan.schedule, totals, {listener, begins});
}

std::optional<Report> play_drawn(const Plan& plan, const Use& use, uint64_t count,
                                 const RunOptions& options, Report& totals) {
  const Rng root = Rng(plan.seed).stream("schedules").stream(use.rig->name);
  uint64_t& checks = totals.evaluations[std::string(use.subject)];
  const Player player = player_of(*use.rig);
  const ScheduleListener listener = options.log ? listener_of(options) : ScheduleListener();
  for (uint64_t i = 0; i < count; ++i) {
    const Schedule schedule = use.rig->draw(root.stream(std::to_string(i)));
    if (options.log ? use.rig->play(schedule, checks, listener) : player(schedule, checks))
      return report_of(plan, use, shrink(*use.rig, schedule));
  }
  return std::nullopt;
}

// The count of a schedule that is only "draw COUNT".
std::optional<uint64_t> count_to_draw(const Schedule& schedule) {
  constexpr std::string_view kDraw = "draw ";
  if (schedule.size() != 1 || !schedule.front().starts_with(kDraw)) return std::nullopt;
  return parse_unsigned(std::string_view(schedule.front()).substr(kDraw.size()));
}

std::optional<Report> play_own(const Plan& plan, const RunOptions& options, Report& totals) {
  const auto use = std::find_if(kUses.begin(), kUses.end(),
                                [&](const Use& one) { return one.rig->name == plan.rig; });
  DRUMLIN_CHECK(use != kUses.end());
  if (const auto count = count_to_draw(plan.schedule))
    return play_drawn(plan, *use, *count, options, totals);
  if (!play(*use, plan, options, totals.evaluations[std::string(use->subject)]))
    return std::nullopt;
  return report_of(plan, *use, plan.schedule);
}

}  // namespace

Report play_schedules(const Plan& plan, const RunOptions& options) {
  Report totals = no_report(plan.seed, RunOutcome::kPass, "", "");
  std::optional<Report> failure;
  try {
    if (!plan.schedule.empty()) failure = play_own(plan, options, totals);
  } catch (const std::invalid_argument& error) {
    return no_report(plan.seed, RunOutcome::kInconclusive, "not a schedule", error.what());
  }
  if (failure && options.run_observer != nullptr) options.run_observer->on_violation();
  for (const Use& use : kUses) {
    const uint64_t count = uint64_t{plan.schedules} * use.percent / 100;
    if (!failure) failure = play_drawn(plan, use, count, {}, totals);
  }
  return failure.value_or(std::move(totals));
}

}  // namespace drumlin::sim
