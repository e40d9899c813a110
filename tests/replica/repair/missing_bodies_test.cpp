#include "replica/repair/missing_bodies.h"

#include <gtest/gtest.h>

namespace drumlin::replica {
namespace {

struct MissingBodiesTest : ::testing::Test {
  using State = MissingBodies::State;
  static Instant at(Duration time) { return Instant(time); }
  void want(uint32_t shard, uint64_t body, Duration now) {
    set.add({.shard = shard, .row = {body, 0, 0, {}}, .due = at(now)}, at(now));
  }
  MissingBodies set;
};

TEST_F(MissingBodiesTest, ABodyThatDoesNotArriveCountsAlthoughNoAttemptHasBegun) {
  set.add({1, {5, 0, 0, {}}, LogIndex(9), State::kArriving, at(2s)}, at(1s));
  set.end_arrivals(at(1s));
  EXPECT_TRUE(set.summary().complete());
  set.end_arrivals(at(2s));
  EXPECT_EQ(set.summary().wanted, 1U);
  EXPECT_EQ(set.lacks_from(1), LogIndex(9));
}

TEST_F(MissingBodiesTest, ABodyCountsUntilAnAttemptSucceeds) {
  want(1, 5, 3s);
  want(2, 5, 1s);
  EXPECT_FALSE(set.begin_attempt(at(999ms)));
  EXPECT_EQ(set.begin_attempt(at(3s)).value().shard, 2U);
  EXPECT_EQ(set.begin_attempt(at(3s)).value().shard, 1U);
  EXPECT_FALSE(set.begin_attempt(at(3s))) << "both are being fetched";
  EXPECT_EQ(set.summary().wanted, 2U);
  EXPECT_EQ(set.summary().since, at(1s));
  set.end_attempt(2, 5, std::nullopt, at(4s));
  EXPECT_TRUE(set.summary(2).complete());
  EXPECT_TRUE(set.summary().fetching());
  EXPECT_EQ(set.summary().since, at(3s));
}

TEST_F(MissingBodiesTest, ABodyThatIsMissedAgainDuringItsAttemptGetsAnother) {
  want(1, 5, 1s);
  ASSERT_TRUE(set.begin_attempt(at(1s)));
  want(1, 5, 2s);
  EXPECT_FALSE(set.begin_attempt(at(2s)));
  set.end_attempt(1, 5, std::nullopt, at(3s));
  ASSERT_TRUE(set.begin_attempt(at(3s)));
  set.end_attempt(1, 5, std::nullopt, at(3s));
  EXPECT_FALSE(set.contains(1, 5));
}

TEST_F(MissingBodiesTest, ALostBodyKeepsItsDueTime) {
  want(1, 5, 1s);
  ASSERT_TRUE(set.begin_attempt(at(1s)));
  set.end_attempt(1, 5, State::kLost, at(600s));
  want(1, 5, 2s);
  EXPECT_EQ(set.next_due(), at(600s));
  EXPECT_TRUE(set.summary().settled());
  EXPECT_FALSE(set.summary().complete());
}

TEST_F(MissingBodiesTest, OnlyWhatTheLeaderMayHaveKeepsAReplicaIncomplete) {
  set.add({1, {5, 0, 0, {}}, LogIndex(9), State::kArriving, at(1s)}, at(0s));
  EXPECT_TRUE(set.summary().complete()) << "it is only arriving";
  EXPECT_EQ(set.lacks_from(1), LogIndex(9));
  EXPECT_EQ(set.lacks_from(2), LogIndex());
  for (const State state :
       {State::kWanted, State::kOverdue, State::kDeferred, State::kAway, State::kLost}) {
    set.reschedule(1, 5, state, at(1s));
    EXPECT_EQ(set.lacks_from(1), LogIndex(state <= State::kOverdue ? 9 : 0));
    EXPECT_FALSE(set.summary(1).complete());
  }
}

TEST_F(MissingBodiesTest, ACensusDoesNotCoverAChangeThatCameDuringIt) {
  set.doubt(1, /*unknown=*/true);
  const uint64_t before = set.doubts(1);
  set.doubt(1, /*unknown=*/true);
  set.counted(1, before);
  EXPECT_EQ(set.lacks_from(1), MissingBodies::kFromState);
  EXPECT_TRUE(set.summary().fetching());
  set.counted(1, set.doubts(1));
  EXPECT_EQ(set.lacks_from(1), LogIndex());
  EXPECT_TRUE(set.summary().complete());
}

}  // namespace
}  // namespace drumlin::replica
