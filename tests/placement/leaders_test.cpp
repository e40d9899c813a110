#include "placement/leaders.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

namespace drumlin::placement {
namespace {

ShardTable table_of(size_t nodes, size_t replication) {
  std::vector<NodeId> ids;
  for (size_t i = 1; i <= nodes; ++i)
    ids.emplace_back(i);
  return plan(ids, 256, replication);
}

TEST(PreferredLeaders, NodesLeadEquallyManyOfTheirOwnShards) {
  for (size_t nodes = 1; nodes <= 64; ++nodes) {
    const ShardTable table = table_of(nodes, std::min<size_t>(3, nodes));
    const std::vector<NodeId> leaders = preferred_leaders(table);
    ASSERT_EQ(leaders.size(), table.shards());
    for (size_t shard = 0; shard < leaders.size(); ++shard)
      EXPECT_EQ(std::ranges::count(table.replicas[shard], leaders[shard]), 1);
    for (size_t id = 1; id <= nodes; ++id) {
      const auto led = static_cast<size_t>(std::ranges::count(leaders, NodeId(id)));
      EXPECT_GE(led, 256 / nodes) << "node " << id << " of " << nodes;
      EXPECT_LE(led, (256 + nodes - 1) / nodes) << "node " << id << " of " << nodes;
    }
  }
}

TEST(PreferredLeaders, ThePartitionsOfABucketAreSpread) {
  constexpr size_t kPartitions = 16;
  for (const size_t nodes : {3U, 4U, 5U, 7U}) {
    const std::vector<NodeId> leaders = preferred_leaders(table_of(nodes, 3));
    for (size_t first = 0; first < leaders.size(); ++first) {
      std::map<NodeId, size_t> led;
      for (size_t i = 0; i < kPartitions; ++i)
        ++led[leaders[(first + i) % leaders.size()]];
      for (const auto& [node, count] : led)
        EXPECT_LE(count, (kPartitions + nodes - 1) / nodes + 2)
            << nodes << " nodes, from " << first;
    }
  }
}

TEST(PreferredLeaders, LeadershipIsPassedAlongAChain) {
  const NodeId a(1);
  const NodeId b(2);
  const NodeId c(3);
  // Choosing in shard order gives a, b, a, and leaves nothing for c.
  EXPECT_EQ(preferred_leaders({{{a, b}, {b, c}, {a}}}), (std::vector{b, c, a}));
}

}  // namespace
}  // namespace drumlin::placement
