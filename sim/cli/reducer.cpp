#include "sim/cli/reducer.h"

#include <algorithm>
#include <utility>

namespace drumlin::sim {
namespace {

constexpr uint64_t kSeeds = 12;

}  // namespace

Reducer::Reducer(Plan plan, uint64_t events)
    : original_(std::move(plan)),
      best_(original_),
      events_(events),
      cost_(events + weight(best_)),
      fair_(within_budget(best_)) {
  for (const Edit& leap : leaps(best_))
    edits_.push_back(leap);
}

// The first pass removes halves, later ones smaller parts. Once no smallest part can be removed,
// everything is retried with other seeds.
bool Reducer::begin_pass() {
  const size_t of_standby = best_.standby.empty() ? 0 : best_.standby[0].faults.size();
  const size_t max = std::max({best_.ops.size(), best_.faults.size(), best_.history.size(),
                               best_.steps.size(), of_standby, size_t{2}});
  if (std::exchange(improved_, false)) {
    reseeded_ = 0;
    parts_ = std::clamp<size_t>(parts_, 2, max);
  } else if (parts_ < max) {
    parts_ = std::clamp<size_t>(2 * parts_, 2, max);
  } else {
    if (reseeded_ + 1 == kSeeds) return false;
    ++reseeded_;
    parts_ = 2;
  }
  for (const Edit& cut : cuts(best_))
    edits_.push_back(cut);
  for (const Edit& edit : edits(best_, parts_)) {
    edits_.emplace_back([edit, seeds = reseeded_](Plan& p) {
      p.seed += seeds;
      edit(p);
    });
  }
  return true;
}

std::optional<Reducer::Trial> Reducer::next() {
  for (;;) {
    if (edits_.empty() && !begin_pass()) return std::nullopt;
    Trial trial;
    // A failure may depend on what the plan leaves to chance, such as latencies, which any edit
    // changes. So every third plan is drawn at random, mostly from the original plan, which is the
    // most likely to fail.
    if (++turns_ % 3 == 0) {
      const Rng rng(turns_);
      trial.plan = turns_ % 4 == 0 ? best_ : original_;
      leap_at_random(trial.plan, rng);
    } else {
      const Edit edit = std::move(edits_.front());
      edits_.pop_front();
      trial.plan = best_;
      edit(trial.plan);
    }
    const uint64_t own = weight(trial.plan);
    if (own >= cost_ || trial.plan == best_) continue;
    trial.max_events = cost_ - own;
    std::string text = trial.plan.encode();
    if (!Plan::decode(text).ok() || (fair_ && !within_budget(trial.plan))) continue;
    if (tried_.insert(std::move(text)).second) return trial;
  }
}

bool Reducer::failed(const Plan& plan, uint64_t events) {
  const uint64_t cost = events + weight(plan);
  if (cost >= cost_) return false;
  best_ = plan;
  events_ = events;
  cost_ = cost;
  improved_ = true;
  return true;
}

}  // namespace drumlin::sim
