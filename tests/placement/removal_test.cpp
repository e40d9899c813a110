#include "placement/removal.h"

#include <gtest/gtest.h>

#include <string_view>

#include "placement/survival.h"
#include "tests/placement/moving_cluster.h"

namespace drumlin::placement {
namespace {

struct RemovalCase {
  Holdings::Node node;
  size_t uncounted_shards = 0;
  uint64_t lost_bodies = 0;
  std::string_view refusal;  // empty: the node may go
  size_t unchecked_shards = 0;
};

TEST(Removal, NeedsProofThatNothingOnTheNodeIsNeeded) {
  const std::vector<RemovalCase> cases = {
      {{true, 0, 0, 0, 0}, 0, 0, ""},
      {{false, 0, 0, 0, 0}, 0, 0, ""},
      {{true, 0, 0, 0, 1}, 0, 0, ""},
      {{true, 0, 0, 0, 0}, 0, 7, ""},
      {{true, 0, 0, 0, 0}, 0, 0, "", 6},
      {{false, 0, 0, 0, 0}, 0, 0, "6 shards have not said whether they lack", 6},
      {{true, 2, 0, 0, 0}, 0, 0, "still has 2 replicas"},
      {{false, 0, 3, 0, 0}, 0, 0, "fragments of 3 slots"},
      {{true, 0, 0, 4, 0}, 0, 0, "copies in 4 shards"},
      {{true, 0, 0, 0, 0}, 5, 0, "5 shards have not said"},
      {{false, 0, 0, 0, 0}, 0, 7, "node 4 may have their bytes"},
      {{true, 0, 0, 0, 1}, 0, 7, "a drive that node 4 does not use"},
  };
  for (const RemovalCase& each : cases) {
    SCOPED_TRACE(&each - cases.data());
    MovingCluster cluster(3);
    const NodeId node = cluster.add_node();
    ASSERT_TRUE(drain(cluster.registry, node).ok());
    const Holdings holdings{
        {{node, each.node}}, each.uncounted_shards, each.unchecked_shards, each.lost_bodies};

    // The same holds if another node has taken its address.
    Registry displaced = cluster.registry;
    const NodeId successor = join(displaced, {MovingCluster::address(4), "", {}, 0}, {}).value();
    EXPECT_EQ(successor_of(displaced, node), successor);
    remove_displaced(displaced, holdings);
    EXPECT_EQ(displaced.was_removed(node), each.refusal.empty());

    const Status removed = remove(cluster.registry, holdings, node);
    EXPECT_EQ(cluster.registry.was_removed(node), each.refusal.empty());
    EXPECT_NE(removed.message().find(each.refusal), std::string::npos) << removed.message();
  }
}

TEST(Survival, FallsWithCopiesNodesAndCoding) {
  EXPECT_EQ(survival_of(MovingCluster(1).registry), (Survival{0, 0, 0, 0}));
  MovingCluster cluster(6, 16, 3);
  Registry& registry = cluster.registry;
  EXPECT_EQ(survival_of(registry), (Survival{1, 2, 2, 2}));
  ASSERT_TRUE(set_coding(registry, {4, 2}).ok());
  EXPECT_EQ(survival_of(registry), (Survival{1, 2, 1, 2}));
  ASSERT_TRUE(drain(registry, NodeId(6)).ok());
  EXPECT_EQ(survival_of(registry), (Survival{1, 1, 1, 1}));
  ASSERT_TRUE(set_factor(registry, 1).ok());
  EXPECT_EQ(survival_of(registry), (Survival{0, 0, 0, 0}));
}

}  // namespace
}  // namespace drumlin::placement
