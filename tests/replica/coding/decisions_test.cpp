// When a fragment is deleted, moved or counted as lost, and how often a holder looks at all of
// them.
#include "replica/coding/decisions.h"

#include <gtest/gtest.h>

#include "drives/body_file.h"
#include "replica/coding/messages.h"
#include "replica/repair/check_interval.h"

namespace drumlin::replica {
namespace {

TEST(ListedFragments, AFileThatIsCutShortIsNoFragment) {
  shard::StripeSet set;
  set.scheme = {4, 2};
  shard::LargeBody body;
  body.number = 7;
  body.size = 16384;
  body.chunk_bytes = 4096;
  body.coding.attempt = 9;
  const uint64_t whole = drives::file_bytes(4096, 4096);
  const auto has = [&](std::vector<uint64_t> sizes, size_t files) {
    ListedFragments listed;
    listed.fragments.assign(files, {7, 9});
    listed.file_bytes = std::move(sizes);
    return listed.has(set, body);
  };
  EXPECT_TRUE(has({whole}, 1));
  EXPECT_FALSE(has({whole - 1}, 1));
  EXPECT_TRUE(has({0, whole}, 2)) << "another drive has it whole";
  EXPECT_TRUE(has({}, 1)) << "earlier releases list no sizes";
  EXPECT_FALSE(has({}, 0));
}

TEST(VerdictOfMajority, NeedsAMajorityAndLeavesStraysToTheLeader) {
  using enum shard::Verdict;
  struct Case {
    std::vector<shard::Verdict> votes;
    size_t voters;
    shard::Verdict verdict;
  };
  const std::vector<Case> cases = {
      {{kGarbage}, 1, kGarbage},
      {{kGarbage}, 3, kUndecided},
      {{kGarbage, kGarbage}, 3, kGarbage},
      {{kGarbage, kGarbage}, 4, kUndecided},
      {{kGarbage, kGarbage, kNeeded}, 3, kGarbage},
      {{kGarbage, kUndecided, kUndecided}, 3, kUndecided},
      {{kGarbage, kNeeded, kNeeded}, 3, kUndecided},
      {{kStray, kNeeded, kNeeded}, 3, kUndecided},
      {{kUndecided, kNeeded, kNeeded}, 3, kNeeded},
      {{kStray, kStray}, 3, kStray},
      {{kGarbage, kGarbage, kStray}, 3, kStray},
  };
  for (size_t i = 0; i < cases.size(); ++i) {
    std::vector<shard::Verdict> votes = cases[i].votes;
    votes.resize(cases[i].voters, kUndecided);
    const bool deletes =
        decide({}, testimonies_of(votes), drives::Quorum::kMajority).proof.has_value();
    EXPECT_EQ(deletes ? kGarbage : verdict_of_majority(votes), cases[i].verdict) << i;
  }
}

TEST(SuccessorOfSlot, FollowsThePlanner) {
  struct Case {
    uint64_t successor, planned;
    bool renews;
    uint64_t expected;
  };
  // The holder is node 1.
  for (const Case& each : std::vector<Case>{{0, 1, false, 0},
                                            {0, 2, false, 2},
                                            {2, 2, false, 2},
                                            {2, 3, false, 3},
                                            {2, 1, false, 0},
                                            {0, 1, true, 1},
                                            {1, 1, false, 1}}) {
    const shard::Slot slot{{1, 7}, {each.successor, 8}};
    EXPECT_EQ(successor_for(slot, each.planned, each.renews), each.expected)
        << each.successor << " " << each.planned;
  }
}

TEST(SetHealth, CountsSilentHoldersAndMissingFragmentsTogether) {
  shard::StripeSet set;
  set.scheme = {4, 2};
  set.bodies = 10;
  const std::set<uint64_t> one{1};
  const std::set<uint64_t> two{1, 2};
  EXPECT_EQ(health_of(set, 0, {}), (SetHealth{0, 0}));
  EXPECT_EQ(health_of(set, 0, {&one, &two}), (SetHealth{2, 0}));
  EXPECT_EQ(health_of(set, 0, {&one, &two, &two}), (SetHealth{2, 1}));
  EXPECT_EQ(health_of(set, 1, {&one, &two}), (SetHealth{10, 1}));
  EXPECT_EQ(health_of(set, 2, {}), (SetHealth{10, 0}));
  EXPECT_EQ(health_of(set, 2, {&two}), (SetHealth{10, 2}));
  EXPECT_EQ(health_of(set, 3, {}), (SetHealth{10, 10}));
}

TEST(CheckInterval, GrowsWithTheWork) {
  EXPECT_EQ(check_interval(1min, 1ms, 256), 1min);
  EXPECT_EQ(check_interval(1min, 100ms, 256), 1280s);
  EXPECT_EQ(check_interval(1min, 1h, 4096), 6h);
  EXPECT_EQ(check_interval(24h, 1h, 256), 24h);
}

}  // namespace
}  // namespace drumlin::replica
