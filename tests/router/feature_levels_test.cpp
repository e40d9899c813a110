// What a router concludes about the feature level of a node that is down.
#include "router/feature_levels.h"

#include <gtest/gtest.h>

#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

// Node 2 is down. It has replicas of the shards 0 and 1.
struct ReplicasWithLevels final : replica::ReplicaSet {
  using ReplicaSet::ReplicaSet;
  std::optional<uint32_t> level_of(NodeId node) const override {
    return node == NodeId(2) ? std::nullopt : std::optional(shard::kNewestLevel);
  }
  raft::Nodes holders(uint32_t shard) const override {
    return {NodeId(1), NodeId(shard < 2 ? 2U : 3U)};
  }
  bool holds(uint32_t shard) const override { return levels.contains(shard); }
  uint32_t shard_level(uint32_t shard) const override { return levels.at(shard); }

  std::map<uint32_t, uint32_t> levels;  // of the replicas on this node
};

TEST(FeatureLevels, ANodeThatIsDownServesWhatAllItsShardsHaveReached) {
  Cluster cluster;
  replica::Services services = cluster.storage.services(cluster.world, cluster.world.observer());
  ReplicasWithLevels own{services, {}, {}};
  rpc::Nodes nodes(cluster.world, NodeId(1));
  nodes.set_peers({{NodeId(2), nullptr}, {NodeId(3), nullptr}});  // they are never called
  const FeatureLevels levels(own, nodes);
  own.levels = {{0, 25}, {1, 25}};
  EXPECT_TRUE(levels.all_serve_or_have_reached(25, 3));
  own.levels[1] = 24;
  EXPECT_FALSE(levels.all_serve_or_have_reached(25, 3)) << "shard 1 cannot rise without it";
  own.levels.erase(1);
  EXPECT_FALSE(levels.all_serve_or_have_reached(25, 3)) << "the level of shard 1 is not known";
}

}  // namespace
}  // namespace drumlin::router::test
