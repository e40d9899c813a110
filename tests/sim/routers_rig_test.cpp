// Schedules of routers: they pass, repeat exactly, and reach the states that they are for.
#include <gtest/gtest.h>

#include <map>
#include <stdexcept>

#include "sim/rigs/shards/rig.h"

namespace drumlin::sim {
namespace {

// The commands and their events. The schedule must pass.
std::string transcript_of(const Schedule& schedule) {
  std::string out;
  const auto add = [&](std::string_view line) { out.append(line).push_back('\n'); };
  uint64_t checks = 0;
  const auto failure = kRoutersRig.play(schedule, checks, {add, add});
  EXPECT_FALSE(failure) << failure->what << '\n' << out;
  return out;
}

TEST(RoutersRig, SchedulesHold) {
  const Player player = player_of(kRoutersRig);
  uint64_t checks = 0;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    const Schedule schedule = kRoutersRig.draw(Rng(seed));
    const auto failure = player(schedule, checks);
    if (!failure) continue;
    std::string text;
    for (const std::string& line : shrink(kRoutersRig, schedule))
      text += "\n  " + line;
    FAIL() << seed << ", " << failure->what << text;
  }
  EXPECT_GT(checks, 20'000u);
}

// A failure is found by a player, and then shrunk and explained by play().
TEST(RoutersRig, ASchedulePlaysTheSameEveryTime) {
  const Player player = player_of(kRoutersRig);
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const Schedule schedule = kRoutersRig.draw(Rng(seed));
    EXPECT_EQ(transcript_of(schedule), transcript_of(schedule));
    uint64_t by_player = 0;
    uint64_t alone = 0;
    EXPECT_FALSE(player(schedule, by_player));
    EXPECT_FALSE(kRoutersRig.play(schedule, alone, {}));
    EXPECT_EQ(by_player, alone);
  }
}

TEST(RoutersRig, SchedulesReachEveryFeature) {
  std::string all;
  for (uint64_t seed = 1; seed <= 100; ++seed)
    all += transcript_of(kRoutersRig.draw(Rng(seed)));
  for (const std::string_view event :
       {"ended in place of its coordinator", "(fence,", "(expire,", "(upkeep,",
        "the bucket is deleted", "(follow) ends: ok", "(ack) ends: ok", "(cut) ends: ok",
        "(backup) ends: ok", "(lookup) ends: ok", "(write) ends: outcome_unknown"}) {
    EXPECT_NE(all.find(event), std::string::npos) << event;
  }
}

TEST(RoutersRig, InvalidCommandsAreRejected) {
  uint64_t checks = 0;
  EXPECT_THROW(kRoutersRig.play({"create 1"}, checks, {}), std::invalid_argument);
  for (const char* line : {"", "sing 1", "create 3", "create 1 1", "write 1 0",
                           "write 1 0 c=", "write 1 0 a= a-", "write 1 0 a<a", "get 1 ab",
                           "snapshot 2", "lose entry any any 0 1", "hold request song any 0 1"}) {
    EXPECT_THROW(kRoutersRig.play({"routers 2 2 2 2 1000 1000", line}, checks, {}),
                 std::invalid_argument)
        << line;
  }
}

// A resolver aborts the first attempt, and the retry commits. The first coordinator then gets the
// retry's answer from the anchor, and must not take it for the commit of its own attempt.
TEST(RoutersRig, AnAbortedAttemptStaysAbortedAfterItsRetryHasCommitted) {
  const std::string events = transcript_of(
      {"routers 2 2 2 2 10000 86400000", "create 1", "run 50 0", "hold request prepare 0 0 1",
       "write 1 1 a= b=", "run 3600 0", "retry 2 0", "run 50 0"});
  EXPECT_NE(events.find("request 2 (write) ends: ok"), std::string::npos) << events;
}

TEST(RoutersRig, AFollowerIsToldThatItsBucketIsGoneAfterTheNameWasUsedAgain) {
  const std::string events =
      transcript_of({"routers 2 2 2 2 1000 86400000", "create 1", "run 50 0", "follow 1 0 1 0",
                     "run 50 0", "write 1 0 a= b=", "run 50 0", "write 1 0 a- b-", "run 50 0",
                     "follow 1 0 1 0", "run 50 0", "drop 2", "run 50 0", "create 2", "run 50 0",
                     "drop 2", "run 50 0", "follow 1 0 1 0", "run 50 0"});
  EXPECT_EQ(events.find("(follow) ends: aborted"), std::string::npos) << events;
}

}  // namespace
}  // namespace drumlin::sim
