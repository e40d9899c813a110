// When a holder may delete a fragment, and how often it looks at all of them.
#include "replica/coding/fragment_collector.h"

#include <gtest/gtest.h>

#include "replica/coding/decisions.h"
#include "replica/repair/check_interval.h"

namespace drumlin::replica {
namespace {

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
  for (size_t i = 0; i < cases.size(); ++i)
    EXPECT_EQ(verdict_of_majority(cases[i].votes, cases[i].voters), cases[i].verdict) << i;
}

TEST(CheckInterval, GrowsWithTheWork) {
  EXPECT_EQ(check_interval(1min, 1ms, 256), 1min);
  EXPECT_EQ(check_interval(1min, 100ms, 256), 1280s);
  EXPECT_EQ(check_interval(1min, 1h, 4096), 6h);
  EXPECT_EQ(check_interval(24h, 1h, 256), 24h);
}

}  // namespace
}  // namespace drumlin::replica
