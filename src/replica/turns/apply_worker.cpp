#include "replica/turns/apply_worker.h"

#include "runtime/reactors.h"

namespace drumlin::replica {
namespace {

// Fewer entries are applied sooner than another thread wakes up and answers.
// Simulated nodes have few clients, and draw a lower number.
uint64_t min_entries_of_round(Runtime& runtime) {
  constexpr uint64_t kUsual = 4;
  return runtime.probes() == nullptr ? kUsual : runtime.random().stream("rounds").between(1, 3);
}

}  // namespace

ApplyWorker::ApplyWorker(Services& services, std::function<void(Group&)> wake)
    : runtime_(services.runtime),
      wake_(std::move(wake)),
      min_entries_(min_entries_of_round(runtime_)),
      entries_(services.observer.metrics.counter(
          "drumlin_worker_entries_total", "Log entries that the worker thread has applied")) {}

bool ApplyWorker::is_worth_a_round(std::span<Group* const> groups) const {
  if (!has_spare_cores(runtime_)) return false;
  uint64_t entries = 0;
  for (const Group* group : groups)
    entries += group->entries_to_apply();
  return entries >= min_entries_;
}

void ApplyWorker::apply(std::vector<Group*>& groups) {
  if (busy_) {
    for (Group* group : groups) {
      if (group->entries_to_apply() > 0) waiting_.emplace(group->id(), group);
    }
    return;
  }
  // The turn of these may come only when the next round has begun, and so on for ever.
  for (const auto& [id, group] : std::exchange(waiting_, {}))
    groups.push_back(group);
  const bool offloads = is_worth_a_round(groups);
  Round round;
  for (Group* group : groups) {
    if (auto run = offloads ? group->begin_run() : std::nullopt) {
      round.emplace_back(group, std::move(*run));
    } else {
      group->apply_committed();
    }
  }
  busy_ = !round.empty();
  if (!busy_) return;
  runtime_.spawn("apply round",
                 [this, own = std::make_shared<Round>(std::move(round))] { run(*own); });
}

void ApplyWorker::run(Round& round) {
  runtime_.run_on_worker([&round] {
    for (auto& [group, run] : round)
      group->applier().apply_run(run);
  });
  runtime_.may_wait(CallSite::here());
  busy_ = false;
  for (auto& [group, run] : round) {
    entries_.Increment(static_cast<double>(run.steps.size()));
    group->end_run(run);
  }
  for (const auto& [id, group] : waiting_)
    wake_(*group);
}

}  // namespace drumlin::replica
