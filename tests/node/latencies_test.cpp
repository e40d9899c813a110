#include "node/admin/latencies.h"

#include <gtest/gtest.h>

namespace drumlin::node {
namespace {

TEST(Latencies, APercentileLiesInTheBucketOfItsRank) {
  EXPECT_EQ(percentile_ms({}, 0.99), 0);
  EXPECT_NEAR(percentile_ms({{1000, 980}, {10'000, 0}, {20'000, 20}}, 0.99), 15, 1e-6);
  EXPECT_LE(percentile_ms({{1000, 995}, {10'000, 0}, {20'000, 5}}, 0.99), 1);
  EXPECT_EQ(percentile_ms({{1000, 1}, {10'000, 0}, {kUnboundedLatency, 5}}, 0.99), 10);
}

TEST(Latencies, AStepHasOnlyItsOwnRequestsAndTheBoundsBelowThem) {
  const LatencyCounts before{{50, 4}, {100, 1}, {250, 0}, {500, 2}};
  EXPECT_EQ(latencies_between(before, {{50, 4}, {100, 1}, {250, 3}, {500, 2}}),
            (LatencyCounts{{100, 0}, {250, 3}}));
  EXPECT_TRUE(latencies_between(before, before).empty());
}

}  // namespace
}  // namespace drumlin::node
