#include "placement/restarts.h"

#include <gtest/gtest.h>

#include "placement/restart_rules.h"
#include "tests/placement/moving_cluster.h"

namespace drumlin::placement {
namespace {

using Copy = ReplicaView::Copy;

Nodes node_set(std::initializer_list<uint64_t> numbers) {
  Nodes out;
  for (const uint64_t number : numbers)
    out.emplace(number);
  return out;
}

ReplicaView whole(uint64_t term, uint64_t index, Nodes voters, Nodes outgoing = {}) {
  return {Copy::kWhole, true, false, term, term, index, std::move(voters), std::move(outgoing)};
}

ReplicaView stateless(Copy copy, uint64_t term, uint64_t index, Nodes voters) {
  return {copy, false, false, term, term, index, std::move(voters)};
}

Result<std::optional<ShardRestart>> restart_of(const ShardViews& views, Duration now = {}) {
  return plan_restart(1, views, {NodeId(8), NodeId(9)}, WallTime(now));
}

TEST(Restarts, AnAbsentHolderIsNeededIfItsLogMayNameOtherVoters) {
  const Nodes three = node_set({1, 2, 3});
  ShardRecord record{{three, {}}, three, three};
  EXPECT_FALSE(depends_on_absent(record, node_set({1}), node_set({3})));
  EXPECT_TRUE(depends_on_absent(record, node_set({1, 2}), node_set({3})));
  record.retarget({node_set({1}), {}});
  EXPECT_TRUE(depends_on_absent(record, node_set({1}), node_set({3})));
  EXPECT_FALSE(depends_on_absent(record, node_set({1}), node_set({4})));
  EXPECT_FALSE(depends_on_absent(record, node_set({4}), node_set({3})));
  record.retarget({node_set({4}), {}});
  record.retarget({three, {}});  // the logs may still have either change
  EXPECT_TRUE(depends_on_absent(record, node_set({4}), node_set({3})));
  // The move has ended, but a replica that was down still names three voters.
  record = {{node_set({1}), node_set({3})}, node_set({1}), three};
  EXPECT_TRUE(depends_on_absent(record, node_set({1}), node_set({3})));
}

TEST(Restarts, AShardWithARemainingMajorityIsLeftAlone) {
  const Nodes voters = node_set({1, 2, 3});
  for (const Copy second : {Copy::kWhole, Copy::kDamaged, Copy::kUnused}) {
    EXPECT_FALSE(restart_of({{NodeId(1), whole(4, 20, voters)},
                             {NodeId(2), stateless(second, 0, 0, voters)}})
                     .value());
  }
  for (const Copy second : {Copy::kNone, Copy::kFilling, Copy::kSetAside}) {
    EXPECT_TRUE(restart_of({{NodeId(1), whole(4, 20, voters)},
                            {NodeId(2), stateless(second, 0, 0, voters)}})
                    .value());
  }
}

TEST(Restarts, AShortenedLogCountsOnlyIfNoVoterIsLost) {
  const Nodes voters = node_set({1, 2, 3});
  ReplicaView shortened = whole(4, 20, voters);
  shortened.shortened = true;
  ShardViews views{{NodeId(1), whole(4, 18, voters)}, {NodeId(2), shortened}};
  const std::optional<ShardRestart> restart = restart_of(views).value();
  ASSERT_TRUE(restart);
  EXPECT_EQ(restart->host, NodeId(2));
  views[NodeId(3)] = stateless(Copy::kNone, 0, 0, voters);
  EXPECT_TRUE(restart_of(views).value()) << "a disk that is not admitted does not vote";
  views[NodeId(3)].term = 4;
  EXPECT_FALSE(restart_of(views).value());
}

TEST(Restarts, BothHalvesOfAChangeNeedAMajority) {
  const ReplicaView joint = whole(4, 20, node_set({1, 2, 3}), node_set({1, 3, 4}));
  EXPECT_TRUE(restart_of({{NodeId(1), joint}, {NodeId(2), joint}}).value());
}

TEST(Restarts, TheNewestLogGoesOnAndTheOtherCopiesStay) {
  const Nodes voters = node_set({1, 2, 3, 4, 5});
  const ShardRestart restart = *restart_of({{NodeId(1), whole(3, 90, voters)},
                                            {NodeId(2), whole(4, 20, voters)},
                                            {NodeId(6), stateless(Copy::kNone, 7, 500, voters)}})
                                    .value();
  EXPECT_EQ(restart.host, NodeId(2));
  EXPECT_EQ(restart.learners, node_set({1}));
  EXPECT_FALSE(restart.empty);
  EXPECT_EQ(restart.term, 8U);
  EXPECT_GT(restart.index, 1'000'000'000U);
}

TEST(Restarts, AShardThatIsLostTwiceReusesNoIndex) {
  const ShardViews views{{NodeId(8), stateless(Copy::kNone, 0, 0, node_set({1, 2, 3}))}};
  const Duration now = std::chrono::hours(24 * 365 * 55);
  const ShardRestart first = *restart_of(views, now).value();
  EXPECT_TRUE(first.empty);
  EXPECT_EQ(first.host, NodeId(9));
  EXPECT_GT(restart_of(views, now + 60s).value()->index, first.index + 60 * 30'000);
  EXPECT_LT(restart_of(views, Duration::max()).value()->index, uint64_t{1} << 48);
}

TEST(Restarts, ACopyThatSalvageCanRestoreIsNotGivenUp) {
  EXPECT_TRUE(restart_of({{NodeId(1), stateless(Copy::kDamaged, 4, 20, node_set({1, 2, 3}))}})
                  .is(Code::kFailedPrecondition));
}

TEST(Restarts, ADamagedCopyIsGivenUpOnlyIfTheHostHasItsEntries) {
  const Nodes voters = node_set({1, 2, 3});
  ShardViews views{{NodeId(1), stateless(Copy::kDamaged, 4, 20, voters)},
                   {NodeId(2), whole(4, 19, voters)}};
  views[NodeId(2)].shortened = true;
  EXPECT_TRUE(restart_of(views).is(Code::kFailedPrecondition));
  views[NodeId(2)].last_index = 20;
  EXPECT_EQ(restart_of(views).value().value().host, NodeId(2));
}

TEST(Restarts, LostNodesAreEmptiedAndTheNumberOfCopiesStays) {
  for (const uint64_t nodes : {4U, 5U}) {
    MovingCluster cluster(nodes, 1);
    record_restarts(cluster.registry, {{0, NodeId(1), {}}}, node_set({2, 3}));
    cluster.load.nodes.erase(NodeId(2));
    cluster.load.nodes.erase(NodeId(3));
    ASSERT_EQ(Registry::decode(cluster.registry.encode()).value(), cluster.registry);
    cluster.settle();
    EXPECT_EQ(cluster.registry.copies(), 3U);
    EXPECT_EQ(cluster.registry.shards[0].holders,
              nodes == 4 ? node_set({1, 4}) : node_set({1, 4, 5}));
  }
}

TEST(Restarts, ANodeWithAnUnfinishedJoinIsNoFounder) {
  Registry registry;
  registry.nodes[NodeId(1)].state = NodeRecord::State::kActive;
  registry.nodes[NodeId(2)].state = NodeRecord::State::kActive;
  registry.nodes[NodeId(3)].state = NodeRecord::State::kJoining;
  EXPECT_TRUE(can_return_without_leader(registry, node_set({2})));
  EXPECT_FALSE(can_return_without_leader(registry, node_set({2, 3})));
  EXPECT_FALSE(can_return_without_leader(registry, node_set({1, 2})));
}

}  // namespace
}  // namespace drumlin::placement
