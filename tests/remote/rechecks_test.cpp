#include "remote/rechecks.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"
#include "base/search.h"

namespace drumlin::remote {
namespace {

using shard::Recheck;

TEST(Rechecks, EveryUnansweredRequestIsCoveredAndNotTooEarly) {
  Rng rng(1);
  for (int history = 0; history < 100; ++history) {
    std::vector<Recheck> all;
    std::vector<Recheck> planned;
    for (Recheck next; all.size() < 40; all.push_back(next)) {
      next.due += rng.duration_between(0s, 8min);
      next.after.serial += rng.below(3);
      next.last = next.after.serial + 1 + rng.below(10);
      next.sent.resize(rng.below(3));
      for (shard::Event& each : next.sent)
        each.key = std::string(rng.below(1024), 'k');
      next.all_keys = rng.chance(1, 10);
      add_recheck(planned, next, 5min);
    }
    EXPECT_LE(planned.size(), kMaxRechecks);
    for (const Recheck& wanted : all) {
      EXPECT_TRUE(std::ranges::any_of(planned, [&](const Recheck& each) {
        const auto is_listed = [&](const shard::Event& sent) { return contains(each.sent, sent); };
        const bool has_range = each.after.serial <= wanted.after.serial &&
                               each.last >= wanted.last && (each.all_keys || !wanted.all_keys);
        return each.due >= wanted.due &&
               (has_range || (!wanted.sent.empty() && std::ranges::all_of(wanted.sent, is_listed)));
      }));
    }
  }
}

TEST(Rechecks, SteadyFailuresDoNotPostponeTheOldest) {
  std::vector<Recheck> planned;
  for (uint32_t minute = 0; minute < 20; ++minute)
    add_recheck(planned, {WallTime() + (1min * minute), {}, {minute, minute}, minute + 1}, 5min);
  EXPECT_EQ(planned.front().due, WallTime() + 5min);
}

}  // namespace
}  // namespace drumlin::remote
