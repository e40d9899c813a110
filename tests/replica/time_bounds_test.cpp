// TimeBounds: when a step of the clocks counts.
#include "replica/time/time_bounds.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace drumlin::replica {
namespace {

using Witnesses = TimeBounds::Witnesses;
constexpr Duration kYear = 365 * 24h;

struct TimeBoundsTest : ::testing::Test {
  WallTime truth() const { return WallTime(50 * kYear) + now.time_since_epoch(); }
  // The clocks show this error for that long.
  void show(Duration error, Duration lasts, Witnesses witnesses = Witnesses::kMajority) {
    const Instant end = now + lasts;
    for (bounds.observe(now, {truth() + error, truth() + error}, witnesses); now < end;) {
      now = std::min(now + 1min, end);
      bounds.observe(now, {truth() + error, truth() + error}, witnesses);
    }
  }
  // The errors of both ends, for a node whose best guess has this error.
  std::pair<Duration, Duration> errors(Duration guess) const {
    const TimeRange range = bounds.range(now, truth() + guess);
    return {range.earliest - truth(), range.latest - truth()};
  }
  static std::pair<Duration, Duration> from_to(Duration from, Duration to) { return {from, to}; }

  Instant now{5s};
  TimeBounds bounds{{}};
};

TEST_F(TimeBoundsTest, ASmallStepIsFollowedAtOnce) {
  show(0s, 1s);
  show(TimeBounds::kSmallStep, 0s);
  EXPECT_EQ(errors(10s), from_to(10s, 10s));
  EXPECT_FALSE(bounds.step(now));
}

TEST_F(TimeBoundsTest, AStepIsInDoubtBeforeItIsObserved) {
  show(0s, 1s);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
  EXPECT_EQ(errors(-kYear), from_to(-kYear, 0s));
}

TEST_F(TimeBoundsTest, AStepCountsWhenItHasLasted) {
  show(0s, 1s);
  show(kYear, 59min);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
  EXPECT_EQ(bounds.step(now).value().size, kYear);
  EXPECT_EQ(bounds.step(now).value().left, 1min);
  show(kYear, 1min);
  EXPECT_EQ(errors(kYear), from_to(kYear, kYear));
  EXPECT_FALSE(bounds.step(now));
}

TEST_F(TimeBoundsTest, TheWaitBeginsAgainAfterABreak) {
  show(0s, 1s);
  for (const auto& [error, witnesses] :
       {std::pair(Duration(0), Witnesses::kMajority), std::pair(2 * kYear, Witnesses::kMajority),
        std::pair(kYear, Witnesses::kAllThatRun)}) {
    show(kYear, 59min);
    show(error, 1s, witnesses);
  }
  show(kYear, 59min);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
}

TEST_F(TimeBoundsTest, NodesThatKeptRunningConfirmALongStop) {
  bounds.resume(now, {truth() - 72h, false});
  show(0s, 1s);
  EXPECT_TRUE(bounds.doubts_its_stop());
  bounds.confirm_stop(now, truth() - 48h);
  EXPECT_EQ(errors(0s), from_to(-72h, 0s)) << "that node was stopped too";
  bounds.confirm_stop(now, truth());
  EXPECT_EQ(errors(0s), from_to(0s, 0s));
  show(kYear, 1s);
  bounds.confirm_stop(now, truth() + kYear);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear)) << "only the length of a stop is taken from others";
}

TEST_F(TimeBoundsTest, AStepIsKnownUnlessItWasTakenBack) {
  const auto last_step = [this](Duration error) {
    return truth() + error - bounds.without_last_step(now, truth() + error);
  };
  show(0s, 1s);
  show(kYear, 1min);
  EXPECT_EQ(last_step(kYear), kYear);
  show(0s, 1s);
  EXPECT_EQ(last_step(0s), 0s);
  show(48h, 2h);
  EXPECT_EQ(last_step(48h), 48h);
}

TEST_F(TimeBoundsTest, AMinorityNeverMakesAStepCount) {
  show(0s, 1s);
  show(kYear, 48h, Witnesses::kAllThatRun);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
  EXPECT_EQ(bounds.step(now).value().left, std::nullopt);
}

TEST_F(TimeBoundsTest, AnOrdinaryStopCountsAtOnceButOnlyOnce) {
  bounds.resume(now, {truth() - 24h});
  show(0s, 0s, Witnesses::kFew);
  EXPECT_EQ(errors(0s), from_to(-24h, 0s)) << "the other clocks have not answered yet";
  show(0s, 0s);
  EXPECT_EQ(errors(0s), from_to(0s, 0s));
  show(1h, 1min);
  EXPECT_EQ(errors(1h), from_to(0s, 1h));
}

TEST_F(TimeBoundsTest, ALongStopWaits) {
  bounds.resume(now, {truth() - 25h});
  show(0s, 59min);
  EXPECT_EQ(errors(0s), from_to(-25h, 0s));
  EXPECT_EQ(bounds.record(now).value().counted, truth() - 25h) << "or a restart would end the wait";
  show(0s, 1min);
  EXPECT_EQ(errors(0s), from_to(0s, 0s));
}

TEST_F(TimeBoundsTest, AStartInThePastEndsWithItsCorrection) {
  bounds.resume(now, {truth() - 10min});
  show(-kYear, 40s);
  EXPECT_EQ(errors(-kYear), from_to(-kYear, -10min));
  show(0s, 0s);
  EXPECT_EQ(errors(0s), from_to(0s, 0s));
}

TEST_F(TimeBoundsTest, ARestartDoesNotTakeAnAwaitedStepForItsStop) {
  show(0s, 1s);
  show(12h, 1min);
  const TimeBounds::Record record = bounds.record(now).value();
  bounds = TimeBounds({});
  bounds.resume(now, record);
  show(12h, 59min);
  EXPECT_EQ(errors(12h), from_to(0s, 12h));
}

TEST_F(TimeBoundsTest, WhatANodeBelievesAloneGivesWayToTheMajority) {
  bounds.resume(now, {truth() - 1min});
  show(2h, 1min, Witnesses::kAllThatRun);
  EXPECT_EQ(errors(2h), from_to(2h, 2h));
  show(0s, 0s);
  EXPECT_EQ(errors(0s), from_to(0s, 0s));
}

TEST_F(TimeBoundsTest, AStopExplainsNoJumpAfterTheStart) {
  bounds.resume(now, {truth() - 1min});
  show(0s, 1min, Witnesses::kAllThatRun);
  show(20h, 5h, Witnesses::kAllThatRun);
  EXPECT_EQ(errors(20h), from_to(0s, 20h));
  show(20h, 59min);
  EXPECT_EQ(errors(20h), from_to(0s, 20h));
}

TEST_F(TimeBoundsTest, ClocksThatHaveNeverAgreedStillKeepTheTime) {
  bounds.observe(now, {truth(), truth() + 1min}, Witnesses::kMajority);
  EXPECT_EQ(bounds.record(now).value().counted, truth());
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
  show(kYear, 59min);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
}

TEST_F(TimeBoundsTest, WithoutARecordTheLaterOfTwoClocksEndsAccess) {
  bounds.observe(now, {truth() - kYear, truth()}, Witnesses::kMajority);
  EXPECT_EQ(errors(-kYear), from_to(-kYear, 0s));
  show(0s, 1s);
  EXPECT_EQ(errors(0s).second, 0s);
}

TEST_F(TimeBoundsTest, TheLaterOfTwoClocksAddsNothingToAges) {
  bounds.resume(now, {truth() - 1min});
  bounds.observe(now, {truth(), truth() + 12h}, Witnesses::kMajority);
  for (const Duration own : {0h, 12h, -12h})
    EXPECT_EQ(bounds.reached(now, truth() + own), truth());
}

TEST_F(TimeBoundsTest, TheLeadOfADisputedClockIsAStepUntilItIsOutvoted) {
  bounds.resume(now, {truth() - 1min});
  bounds.observe(now, {truth(), truth() + 12h}, Witnesses::kMajority);
  EXPECT_EQ(bounds.without_last_step(now, truth()), truth() - 12h);
  show(0s, 1s);
  EXPECT_EQ(bounds.without_last_step(now, truth()), truth());
}

TEST_F(TimeBoundsTest, ANewNodeSharesTheDoubtOfTheOthers) {
  show(kYear, 1s);
  bounds.share_doubt(now, truth() + kYear + 1s);
  EXPECT_EQ(errors(kYear), from_to(kYear, kYear));
  bounds.share_doubt(now, truth());
  show(kYear, 59min);
  EXPECT_EQ(errors(kYear), from_to(0s, kYear));
}

TEST_F(TimeBoundsTest, ClocksThatDisagreeMakeNoStepInEitherDirection) {
  bounds.observe(now, {truth(), truth() + kYear}, Witnesses::kMajority);
  EXPECT_EQ(errors(kYear).first, 0s) << "also without a record";
  show(0s, 1s);
  for (const Duration error : {kYear, -kYear}) {
    for (int hours = 0; hours < 3; ++hours) {
      now += 1h;
      const auto [low, high] = std::minmax({truth(), truth() + error});
      bounds.observe(now, {low, high}, Witnesses::kMajority);
    }
    EXPECT_EQ(errors(0s), from_to(0s, 0s));
  }
}

TEST_F(TimeBoundsTest, NoSequenceOfBriefErrorsLosesTheTrueTime) {
  Rng rng(11);
  show(0s, 1s);
  for (int i = 0; i < 2000; ++i) {
    const Duration size = rng.duration_between(1min, kYear);
    const Duration error = rng.chance(1, 4) ? 0s : rng.chance(1, 2) ? size : -size;
    const Duration lasts = rng.duration_between(0s, 59min);
    show(error, lasts, static_cast<Witnesses>(rng.below(3)));
    ASSERT_LE(errors(error).first, 0s);
    ASSERT_GE(errors(error).second, 0s);
  }
}

}  // namespace
}  // namespace drumlin::replica
