#include "replica/time/time_bounds.h"

#include <algorithm>

namespace drumlin::replica {
namespace {

bool is_small(Duration step) {
  return std::chrono::abs(step) <= TimeBounds::kSmallStep;
}

}  // namespace

std::optional<TimeBounds::Record> TimeBounds::record(Instant now) const {
  if (!counted_) return std::nullopt;
  return Record{*counted_ + now.time_since_epoch(), was_awaiting_};
}

void TimeBounds::resume(Instant now, Record record) {
  counted_ = record.counted - now.time_since_epoch();
  was_awaiting_ = record.awaits_step;
  starting_ = !record.awaits_step;
}

void TimeBounds::observe(Instant now, TimeRange shown, Witnesses witnesses) {
  const WallTime low = shown.earliest - now.time_since_epoch();
  const WallTime high = shown.latest - now.time_since_epoch();
  const WallTime at_zero = std::clamp(counted_.value_or(low), low, high);
  const Duration step = at_zero - counted_.value_or(at_zero);
  const bool majority = witnesses == Witnesses::kMajority;
  const bool is_stop = starting_ && step >= -kSmallStep && step <= options_.ordinary_stop;
  shown_ = at_zero;
  has_witnesses_ = witnesses != Witnesses::kFew;
  provisional_ = has_witnesses_ && is_stop && !(majority && is_small(high - low));
  if (!majority || provisional_) step_since_ = kNever;
  if (!has_witnesses_ || provisional_) return;
  if (!is_small(step) && !is_stop) {
    if (!majority) return;
    if (step_since_ == kNever || !is_small(at_zero - step_to_)) step_since_ = now;
    step_to_ = at_zero;
    last_step_ = {};
    // At a start that has not learnt the length of its stop, the next may still assume an ordinary
    // one.
    was_awaiting_ = !starting_ && step > Duration(0);
    if (now - step_since_ < options_.step_wait) return;
    last_step_ = std::max(step, Duration(0));
  }
  count(at_zero);
}

void TimeBounds::count(WallTime at_zero) {
  counted_ = at_zero;
  starting_ = was_awaiting_ = false;
  step_since_ = kNever;
}

bool TimeBounds::doubts_its_stop() const {
  return starting_ && step_since_ != kNever && step_to_ > counted_.value_or(step_to_);
}

void TimeBounds::confirm_stop(Instant now, WallTime counted_elsewhere) {
  if (!doubts_its_stop() || !is_small(counted_elsewhere - now.time_since_epoch() - step_to_))
    return;
  last_step_ = step_to_ - counted_.value_or(step_to_);
  count(step_to_);
}

WallTime TimeBounds::without_last_step(Instant now, WallTime time) const {
  const WallTime earliest = range(now, time).earliest;
  return earliest < time ? earliest : time - last_step_;
}

TimeRange TimeBounds::range(Instant now, WallTime time) const {
  const WallTime at_zero = time - now.time_since_epoch();
  const WallTime counted = (provisional_ ? shown_ : counted_).value_or(at_zero);
  const Duration before = at_zero - std::min({at_zero, counted, shown_.value_or(at_zero)});
  const Duration after = std::max(at_zero, counted) - at_zero;
  return {is_small(before) ? time : time - before, is_small(after) ? time : time + after};
}

std::optional<TimeBounds::Step> TimeBounds::step(Instant now) const {
  if (!has_witnesses_ || provisional_ || !counted_ || !shown_ || is_small(*shown_ - *counted_))
    return std::nullopt;
  Step out{*shown_ - *counted_, std::nullopt};
  if (step_since_ != kNever)
    out.left = std::max(Duration(0), options_.step_wait - (now - step_since_));
  return out;
}

}  // namespace drumlin::replica
