// TimeBounds: the earliest and the latest that the time can be, if clocks may jump. Whatever
// deletes or unlocks uses the earliest, and whatever grants access the latest. Pure. See decision
// 112.
//
// It keeps the counted time, which follows the monotonic clock and small steps of the wall clocks.
// After a large step the true time may be the counted one or the one that the clocks show. The step
// counts once a majority of the clocks has shown it without a break for `step_wait`. At a start the
// counted time is the recorded one, and a step of up to `ordinary_stop` counts at once. Until a
// majority agrees on that step it is only assumed, and what the clocks add to it is a new step.
#pragma once

#include <optional>

#include "base/time.h"

namespace drumlin::replica {

struct TimeRange {
  WallTime earliest{};
  WallTime latest{};
  bool operator==(const TimeRange&) const = default;
};

class TimeBounds {
 public:
  // A step of up to this size is followed at once.
  static constexpr Duration kSmallStep = 10s;

  struct Options {
    Duration step_wait = 1h;
    Duration ordinary_stop = 24h;
  };
  explicit TimeBounds(Options options) : options_(options) {}

  // What a node keeps for its next start.
  struct Record {
    WallTime counted{};
    bool awaits_step = false;  // forward. The next start must not take that for a part of its stop
  };
  // Nothing while any time would be believed.
  std::optional<Record> record(Instant now) const;
  // Without it, the first majority of the clocks is believed. REQUIRES: nothing was observed yet.
  void resume(Instant now, Record record);

  enum class Witnesses : uint8_t {
    kFew,         // others may answer soon
    kAllThatRun,  // no majority, though the others have had time to answer
    kMajority,
  };
  // A majority of all clocks has reached `shown.earliest`, and a majority has not passed
  // `shown.latest`. Without a majority, the same holds for half of those that answer.
  void observe(Instant now, TimeRange shown, Witnesses witnesses);

  // Until then the record lacks the time for which the node was stopped.
  bool has_counted_its_stop() const { return !starting_; }
  // Whether the node has just started, and other clocks may answer soon.
  bool awaits_witnesses() const { return starting_ && !has_witnesses_; }
  // Whether the clocks of a majority say that the stop was longer than an ordinary one.
  bool doubts_its_stop() const;
  // Ends that doubt if other nodes, which have kept running, have counted up to the same time.
  void confirm_stop(Instant now, WallTime counted_elsewhere);
  // For a node that began without a record: it shares the doubt of the other nodes, which have seen
  // a step that it has missed. `counted_elsewhere`: their time that is nearest to its own.
  void share_doubt(Instant now, WallTime counted_elsewhere);

  // `time`: the node's best guess, which is always within the range. Without a large step both ends
  // are exactly that time.
  TimeRange range(Instant now, WallTime time) const;

  // The time up to which ages may be counted: the counted time after a step back, and otherwise the
  // earliest. Unlike the latest, it ignores a clock that only some of the nodes have.
  WallTime reached(Instant now, WallTime time) const;

  // `time`, less the step forward that is in doubt, or else less the last one that has counted. The
  // lead of a disputed clock is such a step.
  WallTime without_last_step(Instant now, WallTime time) const;

  // A large step that does not count yet.
  struct Step {
    Duration size{};               // negative: backwards
    std::optional<Duration> left;  // until it counts; nothing while no majority shows it
  };
  std::optional<Step> step(Instant now) const;

 private:
  bool may_be_stop(WallTime at_zero) const;
  void count(WallTime at_zero);

  Options options_;
  // These are wall times at which the monotonic clock was zero.
  std::optional<WallTime> counted_;
  std::optional<WallTime> shown_;
  std::optional<TimeRange> assumed_;  // at the start, from clocks that are no agreeing majority
  bool provisional_ = false;          // `assumed_` stands in for `counted_`
  bool was_awaiting_ = false;         // a step forward, when the node stopped or since
  bool starting_ = true;              // the length of the stop is not known yet
  bool has_witnesses_ = false;        // at the last observation
  Duration last_step_{};              // the last large step since the start, if it has counted
  WallTime step_to_{};                // `shown_` when a majority last showed the step
  Instant step_since_ = kNever;       // when a majority began to show it
};

}  // namespace drumlin::replica
