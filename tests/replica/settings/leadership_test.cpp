// The settings that say when a leader speaks to its followers, and when it gives way to one.
#include <gtest/gtest.h>

#include "tests/replica/settings/leader_of_three.h"

namespace drumlin::replica::running {
namespace {

TEST(LeadershipSettings, HeartbeatsAreSoManyTicksOfThatLengthApart) {
  for (const Duration tick : {20ms, 70ms}) {
    for (const uint32_t ticks : {1U, 5U}) {
      Options options;
      options.tick = tick;
      options.heartbeat_ticks = ticks;
      LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
        leader.wait(2s);
        const auto beats = leader.second().arrivals_of(raft::MessageType::kHeartbeat);
        ASSERT_GE(beats.size(), 5U);
        for (size_t i = 1; i < beats.size(); ++i)
          ASSERT_EQ(to_ms(beats[i].at - beats[i - 1].at), to_ms(tick * ticks));
      });
    }
  }
}

TEST(LeadershipSettings, ThePreferredLeaderTakesOverOnceItHasBeenHealthyForSoLong) {
  for (const Duration healthy : {0s, 3s, 40s}) {
    Options options;
    options.leader_balance = healthy;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      leader.wait(1min);  // does not count
      const Instant since = leader.now();
      leader.second().can_lead = true;
      leader.wait(1min);
      const auto offers = leader.second().arrivals_of(raft::MessageType::kTimeoutNow);
      ASSERT_EQ(offers.empty(), healthy == 0s);
      if (offers.empty()) return;
      // The leader learns of the health with the answer to its next heartbeat.
      EXPECT_NEAR(to_seconds(offers.front().at - since), to_seconds(healthy) + 0.1, 0.15);
    });
  }
}

}  // namespace
}  // namespace drumlin::replica::running
