// Schedules of transactions: they pass, and commit something.
#include <gtest/gtest.h>

#include "sim/rigs/txn/enumerate.h"
#include "sim/rigs/txn/harness.h"
#include "sim/rigs/txn/order.h"
#include "sim/rigs/txn/rig.h"

namespace drumlin::sim {
namespace {

TEST(TransactionsRig, SchedulesHold) {
  uint64_t checks = 0;
  for (uint64_t seed = 1; seed <= 1500; ++seed) {
    const Schedule schedule = kTransactionsRig.draw(Rng(seed));
    const auto failure = kTransactionsRig.play(schedule, checks, {});
    if (!failure) continue;
    std::string text;
    for (const std::string& line : shrink(kTransactionsRig, schedule))
      text += "\n  " + line;
    FAIL() << seed << ", " << failure->what << text;
  }
  EXPECT_GT(checks, 10'000u);
}

TEST(TransactionsRig, SchedulesCommitTransactions) {
  size_t committed = 0;
  const ScheduleListener nobody;
  TxnHarness harness(3, 6, nobody);
  for (uint32_t i = 0; i < 10; ++i) {
    ASSERT_TRUE(harness.begin(
        1, false,
        {{1 + i % 3, shard::Operation::Kind::kPut}, {4 + i % 3, shard::Operation::Kind::kPut}}));
    ASSERT_TRUE(harness.recover());
    EXPECT_EQ(harness.committed(), ++committed);
  }
}

std::string logged_text_of(const Schedule& schedule) {
  std::string out;
  uint64_t checks = 0;
  const ScheduleListener listener{{}, [&](std::string_view line) { (out += line) += '\n'; }};
  EXPECT_FALSE(kTransactionsRig.play(schedule, checks, listener));
  return out;
}

TEST(TransactionsRig, ACutIsAcceptedOnlyWithoutMovesAndHalfCommits) {
  const auto accepts = [](size_t before, size_t between) {
    Schedule schedule = {"transactions 2 2", "begin 1 at-once 1= 2="};
    schedule.insert(schedule.end(), before, "deliver 1");
    schedule.insert(schedule.end(), 2, "cut");
    schedule.insert(schedule.end(), between, "deliver 1");
    schedule.insert(schedule.end(), 2, "cut");
    return logged_text_of(schedule).find("the cut is accepted") != std::string::npos;
  };
  EXPECT_TRUE(accepts(2, 0)) << "prepared in both shards";
  EXPECT_FALSE(accepts(1, 1));
  EXPECT_FALSE(accepts(3, 0)) << "decided, and not finished";
  EXPECT_TRUE(accepts(4, 0));
}

TEST(SmallCases, AllSchedulesOfTheQuickCasesHold) {
  size_t searched = 0;
  for (const SmallCase& small : small_cases()) {
    if (!small.quick) continue;
    ++searched;
    SearchProgress progress;
    EXPECT_TRUE(enumerate(small, progress))
        << small.name << ": " << testing::PrintToString(schedule_of(small, progress));
    EXPECT_GT(progress.ends, 1000u) << small.name;
  }
  EXPECT_GT(searched, 0u);
}

// Counted by hand: the start, two prepares in flight, either one answered, then one state for
// each of decide, finish and forget in flight, and the end.
TEST(SmallCases, OneTransactionWithoutFaultsHasEightStates) {
  SearchProgress progress;
  ASSERT_TRUE(enumerate({"", 2, 2, {{"begin 1 at-once 1= 2="}}, {}}, progress));
  EXPECT_EQ(progress.states, 8u);
  EXPECT_EQ(progress.transitions, 8u);
  EXPECT_EQ(progress.ends, 1u);
}

// If two states with different futures had one fingerprint, pruning would lose states.
TEST(SmallCases, PruningLosesNoState) {
  const Schedule writer = {"begin 1 at-once 1= 2="};
  for (const SmallCase& small :
       std::vector<SmallCase>{{"two", 2, 2, {writer, {"begin 2 in-order 1? 2="}}, {}},
                              {"reader", 2, 2, {writer, {"read 1", "read 2"}}, {1, 1, 0, 0}},
                              {"cut", 2, 2, {writer, Schedule(4, "cut")}, {1, 0, 0, 0}},
                              {"network", 2, 2, {writer}, {0, 1, 1, 1}}}) {
    SearchProgress pruned;
    SearchProgress complete;
    ASSERT_TRUE(enumerate(small, pruned));
    ASSERT_TRUE(enumerate(small, complete, Pruning::kOff));
    EXPECT_EQ(pruned.states, complete.states) << small.name;
    EXPECT_LT(pruned.transitions, complete.transitions) << small.name;
  }
}

// Write skew: each checks what the other writes.
TEST(SerialOrder, FindsACycle) {
  SerialOrder order;
  const auto a = order.begin("a");
  const auto b = order.begin("b");
  order.saw(a, 1);
  order.saw(b, 2);
  order.wrote(a, 2);
  EXPECT_FALSE(order.cycle());
  order.wrote(b, 1);
  ASSERT_TRUE(order.cycle());
  EXPECT_NE(order.cycle()->find("a before b"), std::string::npos) << *order.cycle();
}

TEST(SerialOrder, RespectsRealTimeOrder) {
  SerialOrder order;
  const auto write = order.begin("write");
  order.wrote(write, 1);
  order.answered(write);
  const auto read = order.begin("read");
  order.saw(read, 1);
  EXPECT_FALSE(order.cycle());
  SerialOrder stale;
  const auto old = stale.begin("write");
  const auto late = [&] {
    stale.answered(old);
    return stale.begin("read");
  }();
  stale.saw(late, 1);
  stale.wrote(old, 1);
  EXPECT_TRUE(stale.cycle()) << "it must see what was written before it began";
}

}  // namespace
}  // namespace drumlin::sim
