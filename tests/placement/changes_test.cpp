#include "placement/changes.h"

#include <gtest/gtest.h>

#include "placement/removal.h"
#include "tests/placement/moving_cluster.h"

namespace drumlin::placement {
namespace {

Applicant applicant(uint64_t machine, uint64_t token = 0) {
  return {MovingCluster::address(machine), "", {}, token};
}

TEST(Changes, ATokenAdmitsOneNodeUntilItExpires) {
  Registry registry = MovingCluster(1).registry;
  const WallTime now{};
  ASSERT_TRUE(add_token(registry, 7, now, 1min).ok());
  EXPECT_FALSE(join(registry, applicant(2, 8), now).ok());
  EXPECT_FALSE(join(registry, applicant(2, 7), now + 2min).ok());
  EXPECT_EQ(join(registry, applicant(2, 7), now).value(), NodeId(2));
  EXPECT_EQ(join(registry, applicant(2, 7), now).value(), NodeId(2)) << "its answer was lost";
  EXPECT_FALSE(join(registry, applicant(3, 7), now).ok());
  confirm_join(registry, NodeId(2), 1);
  EXPECT_FALSE(join(registry, applicant(2, 7), now).ok());
}

TEST(Changes, IdsAreNeverReused) {
  MovingCluster cluster(3);
  const NodeId added = cluster.add_node();
  ASSERT_TRUE(drain(cluster.registry, added).ok());
  ASSERT_TRUE(remove(cluster.registry, {}, added).ok());
  Applicant again = applicant(4);
  again.wanted_id = added;
  EXPECT_FALSE(join(cluster.registry, again, {}).ok());
  EXPECT_EQ(join(cluster.registry, applicant(4), {}).value(), NodeId(5));
}

TEST(Changes, AnUnfinishedJoinEndsWhenAnotherNodeTakesItsAddress) {
  Registry registry = MovingCluster(1).registry;
  const NodeId first = join(registry, applicant(2), {}).value();
  Applicant second = applicant(2);
  second.wanted_id = NodeId(7);
  ASSERT_TRUE(join(registry, second, {}).ok());
  EXPECT_TRUE(registry.was_removed(first));
}

TEST(Changes, AnEmptyDiskDisplacesTheNodeAtItsAddress) {
  MovingCluster cluster(3);
  const NodeId added = join(cluster.registry, applicant(2), {}).value();
  confirm_join(cluster.registry, added, 1);
  cluster.load.nodes[added] = cluster.load.nodes.extract(NodeId(2)).mapped();
  remove_displaced(cluster.registry, {});
  ASSERT_FALSE(cluster.registry.was_removed(NodeId(2))) << "it is still a member of shards";
  cluster.settle();
  remove_displaced(cluster.registry, {});
  EXPECT_TRUE(cluster.registry.was_removed(NodeId(2)));
}

TEST(Changes, ANodeIsRemovedOnlyAfterItsLastMoveIsReported) {
  MovingCluster cluster(4, 1);
  Registry& registry = cluster.registry;
  const NodeId leaving = *registry.shards[0].voters.begin();
  ASSERT_TRUE(drain(registry, leaving).ok());
  begin_moves(registry, cluster.load, plan_moves(registry, cluster.load));
  observe(registry, 0, registry.shards[0].target, /*settled=*/false);
  EXPECT_TRUE(remove(registry, {}, leaving).is(Code::kFailedPrecondition));
  observe(registry, 0, registry.shards[0].target, /*settled=*/true);
  EXPECT_TRUE(remove(registry, {}, leaving).ok());
}

TEST(Changes, AMoveMustNotGiveAZoneAMajority) {
  MovingCluster cluster(3, 1, 3);
  const NodeId added = cluster.add_node();  // in the zone of node 1
  EXPECT_TRUE(move_replica(cluster.registry, 0, NodeId(2), added).is(Code::kFailedPrecondition));
  EXPECT_TRUE(move_replica(cluster.registry, 0, NodeId(1), added).ok());
}

TEST(Changes, TheLargestRegistryFitsIntoTheSuperblock) {
  MovingCluster cluster(3);
  while (cluster.registry.nodes.size() < Registry::kMaxNodes)
    cluster.add_node();
  Registry refused = cluster.registry;
  EXPECT_FALSE(join(refused, applicant(1000), {}).ok());
  for (ShardRecord& shard : cluster.registry.shards) {
    shard.voters = shard.holders = {NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)};
    shard.retarget({{NodeId(6), NodeId(7), NodeId(8), NodeId(9), NodeId(10)}, {}});
  }
  EXPECT_LT(cluster.registry.encode().size(), 32U << 10);
}

}  // namespace
}  // namespace drumlin::placement
