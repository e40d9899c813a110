// Schedules of Raft cores: they are deterministic and commit entries, and a failure is found and
// shrunk.
#include "sim/rigs/raft/schedule.h"

#include <gtest/gtest.h>

#include "sim/plan/plan.h"
#include "sim/rigs/raft/cluster.h"
#include "sim/run/run.h"

namespace drumlin::sim {
namespace {

TEST(Schedules, ASeedGivesTheSameSchedule) {
  EXPECT_EQ(raft::sim::draw_schedule(Rng(7)), raft::sim::draw_schedule(Rng(7)));
  EXPECT_NE(raft::sim::draw_schedule(Rng(7)), raft::sim::draw_schedule(Rng(8)));
}

TEST(Schedules, PassAndCommitEntries) {
  raft::sim::Totals totals;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const auto failure = raft::sim::play(raft::sim::draw_schedule(Rng(seed)), totals);
    ASSERT_FALSE(failure) << seed << ": " << failure->what;
  }
  EXPECT_GT(totals.committed, 500u);
  EXPECT_GT(totals.reads, 200u);
}

// Node 1 asks for votes, which arrive when all faults have ended, and depose the leader.
TEST(Schedules, VotesInFlightAtTheEndAreNoFailure) {
  const Schedule schedule = {"cluster 3",        "elect 3 2 3",     "deliver 3->1",
                             "propose leader x", "stabilize 1 2 3", "tick 3 2",
                             "deliver 3->1",     "crash 2",         "tick 1 32"};
  raft::sim::Totals totals;
  const auto failure = raft::sim::play(schedule, totals);
  EXPECT_FALSE(failure) << failure->what;
}

TEST(Schedules, EventsAreReported) {
  raft::sim::Totals totals;
  std::string told;
  const Schedule schedule = {"cluster 3", "elect 1 1 2 3", "propose leader x", "rot 2 last=1"};
  raft::sim::ScheduleListener listener;
  listener.command = listener.event = [&](std::string_view line) { told += line; };
  EXPECT_FALSE(raft::sim::play(schedule, totals, listener));
  EXPECT_NE(told.find("propose leader x"), std::string::npos);
  EXPECT_NE(told.find("1 proposes 1 bytes"), std::string::npos);
}

// The disk of the only replica stays slow, so its vote never becomes durable.
TEST(Schedules, AFailureIsFoundAndShrunk) {
  const Schedule schedule = {"cluster 1", "elect 1 1", "propose 1 a", "persist 1", "tick 1 2",
                             "crash 1",   "slow 1",    "propose 1 b", "heal"};
  raft::sim::Totals totals;
  const auto failure = raft::sim::play(schedule, totals);
  ASSERT_TRUE(failure);
  EXPECT_TRUE(failure->progress) << failure->what;
  const Schedule small = shrink(raft::sim::kRig, schedule);
  EXPECT_LE(small.size(), 5u);
  const auto again = raft::sim::play(small, totals);
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->progress);
}

TEST(Schedules, APlanKeepsItsSchedule) {
  Plan plan;
  plan.rig = "raft";
  plan.schedule = {"cluster 3", "elect 1 1 2 3", "deliver 1->2 #2"};
  const auto decoded = Plan::decode(plan.encode());
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(*decoded, plan);
  EXPECT_EQ(run(plan, {}).outcome, RunOutcome::kPass);
  plan.schedule.emplace_back("sing");
  const Report report = run(plan, {});
  EXPECT_EQ(report.outcome, RunOutcome::kInconclusive);
  EXPECT_NE(report.detail.find("sing"), std::string::npos);
}

}  // namespace
}  // namespace drumlin::sim
