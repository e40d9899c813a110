#include "replica/time/time_bounds.h"

#include <algorithm>

namespace drumlin::replica {
namespace {

bool is_small(Duration step) {
  return std::chrono::abs(step) <= TimeBounds::kSmallStep;
}

}  // namespace

std::optional<TimeBounds::Record> TimeBounds::record(Instant now) const {
  if (counted_) return Record{*counted_ + now.time_since_epoch(), was_awaiting_};
  if (assumed_) return Record{assumed_->earliest + now.time_since_epoch()};
  return std::nullopt;
}

void TimeBounds::resume(Instant now, Record record) {
  counted_ = record.counted - now.time_since_epoch();
  was_awaiting_ = record.awaits_step;
  starting_ = !record.awaits_step;
}

void TimeBounds::observe(Instant now, TimeRange shown, Witnesses witnesses) {
  const WallTime low = shown.earliest - now.time_since_epoch();
  const WallTime high = shown.latest - now.time_since_epoch();
  // The node has run since it made its assumption, so the stop explains no further time.
  if (assumed_ && low - assumed_->earliest > kSmallStep) count(assumed_->earliest);
  const WallTime at_zero = std::clamp(counted_.value_or(low), low, high);
  const Duration step = at_zero - counted_.value_or(at_zero);
  const bool majority = witnesses == Witnesses::kMajority;
  const bool is_stop = may_be_stop(at_zero);
  shown_ = at_zero;
  has_witnesses_ = witnesses != Witnesses::kFew;
  provisional_ = has_witnesses_ && is_stop && !(majority && is_small(high - low));
  if (provisional_) {
    if (!assumed_) assumed_ = {at_zero, at_zero};
    if (is_small(at_zero - assumed_->earliest)) assumed_->earliest = at_zero;
    // Of two clocks that differ, the later one may be right.
    assumed_->latest = std::max(assumed_->earliest, may_be_stop(high) ? high : at_zero);
  }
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

bool TimeBounds::may_be_stop(WallTime at_zero) const {
  const Duration step = at_zero - counted_.value_or(at_zero);
  return starting_ && step >= -kSmallStep && step <= options_.ordinary_stop;
}

void TimeBounds::count(WallTime at_zero) {
  counted_ = at_zero;
  assumed_.reset();
  starting_ = was_awaiting_ = provisional_ = false;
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

void TimeBounds::share_doubt(Instant now, WallTime counted_elsewhere) {
  const std::optional<Record> own = record(now);
  if (!own || !is_small(own->counted - counted_elsewhere))
    count(counted_elsewhere - now.time_since_epoch());
}

WallTime TimeBounds::reached(Instant now, WallTime time) const {
  TimeBounds undisputed = *this;
  if (undisputed.assumed_) undisputed.assumed_->latest = undisputed.assumed_->earliest;
  const auto [earliest, latest] = undisputed.range(now, time);
  return latest > time ? latest : earliest;
}

WallTime TimeBounds::without_last_step(Instant now, WallTime time) const {
  const Duration in_doubt = range(now, time).latest - reached(now, time);
  return time - (in_doubt > Duration(0) ? in_doubt : last_step_);
}

TimeRange TimeBounds::range(Instant now, WallTime time) const {
  const WallTime at_zero = time - now.time_since_epoch();
  const TimeRange assumed = assumed_.value_or(TimeRange{at_zero, at_zero});
  const WallTime counted = provisional_ || !counted_ ? assumed.earliest : *counted_;
  const Duration before = at_zero - std::min({at_zero, counted, shown_.value_or(at_zero)});
  const Duration after = std::max({at_zero, counted, assumed.latest}) - at_zero;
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
