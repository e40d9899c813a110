#include "placement/moves.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "placement/removal.h"
#include "placement/size_history.h"
#include "tests/placement/moving_cluster.h"

namespace drumlin::placement {
namespace {

constexpr uint64_t kGiB = MovingCluster::kGiB;

void fill_evenly(MovingCluster& cluster, Rng rng) {
  for (ShardLoad& shard : cluster.load.shards)
    shard.bytes = rng.between(kGiB, 2 * kGiB);
}

// The largest distance of an active node's `measure` from the mean, as a part of the mean.
template <typename Measure>
double spread(const MovingCluster& cluster, const Measure& measure) {
  std::vector<double> values;
  double mean = 0;
  const Nodes active = cluster.registry.active();
  for (const NodeId node : active)
    mean += values.emplace_back(measure(node)) / static_cast<double>(active.size());
  return std::max(std::ranges::max(values) - mean, mean - std::ranges::min(values)) / mean;
}

double spread_of_bytes(const MovingCluster& cluster) {
  return spread(cluster, [&](NodeId node) { return cluster.bytes_on(node); });
}

double spread_of_counts(const MovingCluster& cluster) {
  return spread(cluster, [&](NodeId node) { return cluster.registry.shards_held_by(node); });
}

void expect_copies(const MovingCluster& cluster, size_t voters, size_t learners = 0) {
  for (const ShardRecord& shard : cluster.registry.shards) {
    const bool is_large_catalogue = &shard == cluster.registry.shards.data() && voters > 1 &&
                                    cluster.registry.catalogue_copies() == 5;
    ASSERT_EQ(shard.target.voters.size(), is_large_catalogue ? 5 : voters);
    ASSERT_EQ(shard.target.learners.size(), learners);
    ASSERT_TRUE(std::ranges::includes(cluster.registry.active(), shard.holders));
  }
}

TEST(Moves, ShardZeroHasFiveVotersWhileThereAreFiveNodes) {
  MovingCluster cluster(5, 8);
  const auto voters = [&] {
    cluster.settle();
    EXPECT_EQ(cluster.registry.shards[1].holders.size(), cluster.registry.factor);
    EXPECT_EQ(cluster.registry.copies_of(0), cluster.registry.shards[0].holders.size());
    return cluster.registry.shards[0].voters.size();
  };
  cluster.load.mixed_releases = true;
  EXPECT_EQ(voters(), 3U);
  cluster.load.mixed_releases = false;
  EXPECT_EQ(voters(), 5U);
  cluster.load.mixed_releases = true;
  EXPECT_EQ(voters(), 5U);
  cluster.load.mixed_releases = false;
  ASSERT_TRUE(drain(cluster.registry, NodeId(2)).ok());
  EXPECT_EQ(voters(), 3U);
  cluster.add_node();
  EXPECT_EQ(voters(), 5U);
  ASSERT_TRUE(set_factor(cluster.registry, 1).ok());
  EXPECT_EQ(voters(), 1U);
}

TEST(Moves, ShardZeroKeepsThreeVotersIfAZoneWouldHaveThreeOfFive) {
  MovingCluster cluster(5, 8, 3);
  EXPECT_EQ(cluster.registry.catalogue_copies(), 5U);
  cluster.registry.nodes.at(NodeId(2)).zone = cluster.zone(1);
  EXPECT_EQ(cluster.registry.catalogue_copies(), 3U);
}

TEST(Moves, NothingMovesBeforeTheFirstChange) {
  MovingCluster cluster(4);
  cluster.load.shards[0].bytes = 100 * kGiB;
  EXPECT_TRUE(plan_moves(cluster.registry, cluster.load).empty());
}

TEST(Moves, TheSecondNodeGetsLearnersAndTheThirdMakesThreeVoters) {
  MovingCluster cluster(1);
  cluster.add_node();
  cluster.settle();
  expect_copies(cluster, 1, 1);
  cluster.add_node();
  cluster.settle();
  expect_copies(cluster, 3);
}

TEST(Moves, EachJoinMovesLittleMoreThanTheNewNodesShare) {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    MovingCluster cluster(3);
    fill_evenly(cluster, Rng(seed));
    for (int nodes = 4; nodes <= 12; ++nodes) {
      const NodeId added = cluster.add_node();
      const uint64_t copied = cluster.settle();
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", " << nodes << " nodes");
      EXPECT_LE(copied, cluster.bytes_on(added) * 6 / 5);
      EXPECT_LE(spread_of_counts(cluster), 0.05);
      EXPECT_LE(spread_of_bytes(cluster), 0.051);
    }
  }
}

// Clients overwrite 75 objects of up to 2 MiB, and the nodes measure every five seconds.
size_t moves_under_steady_load(uint64_t seed, bool knows_fluctuation) {
  constexpr size_t kShards = 16;
  MovingCluster cluster(6, kShards);
  cluster.registry.balance = Registry::Balance::kOn;
  std::vector<SizeHistory> histories(kShards);
  Rng rng(seed);
  size_t moves = 0;
  for (Instant now{}; now < Instant(2h); now += 5s) {
    cluster.load.shards.assign(kShards, {true, 0});
    for (size_t key = 0; key < 75 && now > Instant(); ++key)
      cluster.load.shards[key * key % 23 % kShards].bytes += rng.below(2 << 20);
    for (size_t shard = 0; shard < kShards; ++shard) {
      histories[shard].note(now, cluster.load.shards[shard].bytes);
      if (knows_fluctuation)
        cluster.load.shards[shard].fluctuation = histories[shard].fluctuation(now);
    }
    if (now > Instant(1min)) moves += plan_moves(cluster.registry, cluster.load).size();
    cluster.settle();
  }
  return moves;
}

TEST(Moves, ComeToRestUnderASteadyLoad) {
  for (uint64_t seed = 1; seed <= 3; ++seed)
    EXPECT_LE(moves_under_steady_load(seed, true), 2U) << "seed " << seed;
  EXPECT_GT(moves_under_steady_load(1, false), 100U) << "the load would cause moves";
}

TEST(Moves, ALastingDifferenceIsEvenedOutAlthoughSizesFluctuate) {
  MovingCluster cluster(6, 64);
  cluster.registry.balance = Registry::Balance::kOn;
  for (size_t shard = 0; shard < 64; ++shard) {
    const bool is_large = cluster.registry.shards[shard].holders.contains(NodeId(1));
    cluster.load.shards[shard] = {true, is_large ? 2 * kGiB : kGiB, 0, kGiB / 100};
  }
  ASSERT_GT(spread_of_bytes(cluster), 0.2);
  cluster.settle();
  EXPECT_LE(spread_of_bytes(cluster), 0.06);
}

TEST(SizeHistoryTest, GrowthCountsBrieflyAndAFallForLong) {
  SizeHistory history;
  EXPECT_EQ(history.fluctuation(Instant(1s)), 0U);
  history.note(Instant(1s), 100);
  history.note(Instant(6s), 500);
  EXPECT_EQ(history.fluctuation(Instant(20s)), 400U);
  EXPECT_EQ(history.fluctuation(Instant(40s)), 0U);
  history.note(Instant(1min), 450);
  history.note(Instant(2min), 430);
  EXPECT_EQ(history.fluctuation(Instant(30min)), 70U);
  EXPECT_EQ(history.fluctuation(Instant(62min)), 0U);
}

TEST(Moves, AGrownClusterHasFewPairsOfNodesThatShareAShard) {
  MovingCluster cluster(3, 64);
  for (int nodes = 4; nodes <= 24; ++nodes) {
    cluster.add_node();
    cluster.settle();
  }
  std::set<std::pair<NodeId, NodeId>> pairs;
  for (const ShardRecord& shard : cluster.registry.shards) {
    for (const NodeId a : shard.voters) {
      for (const NodeId b : shard.voters)
        pairs.emplace(a, b);
    }
  }
  // Of 276 pairs, a random placement has about 140.
  EXPECT_LE((pairs.size() - 24) / 2, 105U);
}

TEST(Moves, OneLargeBucketIsSpreadByItsBytes) {
  MovingCluster cluster(3);
  for (size_t shard = 40; shard < 56; ++shard)
    cluster.load.shards[shard].bytes = 100 * kGiB;
  while (cluster.registry.nodes.size() < 12)
    cluster.add_node();
  cluster.settle();
  EXPECT_LT(spread_of_bytes(cluster), 0.001);
  EXPECT_LE(spread_of_counts(cluster), 0.05);
}

TEST(Moves, AHundredNodesConverge) {
  MovingCluster cluster(3, 256, 5);
  fill_evenly(cluster, Rng(1));
  while (cluster.registry.nodes.size() < 100)
    cluster.add_node();
  cluster.settle();
  expect_copies(cluster, 3);
  for (const NodeId node : cluster.registry.active())
    EXPECT_NEAR(static_cast<double>(cluster.registry.shards_held_by(node)), 7.68, 2);
}

TEST(Moves, NoZoneKeepsAMajority) {
  MovingCluster cluster(3, 64, 1);
  cluster.zone_count = 3;
  for (int i = 0; i < 4; ++i)
    cluster.add_node();
  cluster.settle();
  for (const ShardRecord& shard : cluster.registry.shards) {
    std::map<std::string, size_t> zones;
    for (const NodeId node : shard.voters)
      ++zones[cluster.registry.nodes.at(node).zone];
    for (const auto& [zone, voters] : zones)
      EXPECT_LT(2 * voters, shard.voters.size());
  }
}

TEST(Moves, ASmallDiskIsNotFilled) {
  MovingCluster cluster(3);
  fill_evenly(cluster, Rng(1));
  const NodeId small = cluster.add_node(100 * kGiB);
  cluster.settle();
  EXPECT_GT(cluster.bytes_on(small), 0U);
  ASSERT_TRUE(drain(cluster.registry, NodeId(1)).ok());
  cluster.settle();
  EXPECT_LE(cluster.bytes_on(small), 85 * kGiB);
  EXPECT_GT(cluster.bytes_on(NodeId(1)), 0U) << "a copy without a successor stays";
}

TEST(Moves, TheNumberOfCopiesDoesNotFollowTheLiveNodes) {
  MovingCluster cluster(3);
  cluster.registry.nodes.at(NodeId(3)).state = NodeRecord::State::kDead;
  cluster.load.nodes.erase(NodeId(3));
  EXPECT_TRUE(plan_moves(cluster.registry, cluster.load).empty());
  cluster.add_node();
  cluster.settle();
  expect_copies(cluster, 3);
}

TEST(Moves, FewerCopiesKeepTheVotersThatAnswer) {
  MovingCluster cluster(3);
  cluster.load.nodes.erase(NodeId(1));
  ASSERT_TRUE(set_factor(cluster.registry, 1).ok());
  cluster.settle();
  EXPECT_EQ(cluster.registry.shards_held_by(NodeId(1)), 0U);
}

TEST(Moves, ANodeTakesPartInTwoLargeMovesAtATime) {
  MovingCluster cluster(3);
  fill_evenly(cluster, Rng(1));
  const NodeId added = cluster.add_node();
  for (int round = 0; round < 2; ++round)
    begin_moves(cluster.registry, cluster.load, plan_moves(cluster.registry, cluster.load));
  EXPECT_EQ(cluster.registry.shards_held_by(added), 2U);
}

TEST(Moves, ABusyClusterBalancesOneShardAtATimeButRepairsMany) {
  MovingCluster cluster(3);
  cluster.load.busy = true;
  const NodeId added = cluster.add_node();
  begin_moves(cluster.registry, cluster.load, plan_moves(cluster.registry, cluster.load));
  EXPECT_EQ(cluster.registry.shards_held_by(added), 1U);
  cluster.registry.nodes.at(NodeId(1)).state = NodeRecord::State::kDead;
  cluster.load.nodes.erase(NodeId(1));
  begin_moves(cluster.registry, cluster.load, plan_moves(cluster.registry, cluster.load));
  EXPECT_GT(cluster.registry.shards_held_by(added), 10U);
}

// The last active node may die while the others are being drained.
TEST(Moves, NothingMovesWithoutAnActiveNode) {
  MovingCluster cluster(3, 8);
  ++cluster.registry.version;
  cluster.registry.balance = Registry::Balance::kOn;
  cluster.registry.nodes.at(NodeId(1)).state = NodeRecord::State::kDraining;
  cluster.registry.nodes.at(NodeId(2)).state = NodeRecord::State::kDraining;
  cluster.registry.nodes.at(NodeId(3)).state = NodeRecord::State::kDead;
  ASSERT_FALSE(cluster.registry.is_fixed());
  EXPECT_TRUE(plan_moves(cluster.registry, cluster.load).empty());
}

TEST(Moves, AnySequenceOfChangesComesToRestWithAllCopies) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const uint64_t founders = rng.between(3, 6);
    const uint64_t shards = rng.between(1, 40);
    MovingCluster cluster(founders, shards, rng.between(1, 4));
    for (int step = 0; step < 10; ++step) {
      for (ShardLoad& shard : cluster.load.shards)
        shard.bytes = rng.chance(1, 4) ? rng.log_uniform(1, 20 * kGiB) : shard.bytes;
      Registry next = cluster.registry;
      const NodeId node(rng.between(1, next.last_id.value()));
      const uint64_t roll = rng.below(4);
      const Status done = roll == 0   ? drain(next, node)
                          : roll == 1 ? remove(next, {}, node)
                                      : set_factor(next, rng.chance(1, 2) ? 3 : 5);
      if (done.ok()) cluster.registry = next;
      if (roll == 3) cluster.add_node();
      cluster.settle();
      expect_copies(cluster, cluster.registry.factor);
      ASSERT_EQ(Registry::decode(cluster.registry.encode()).value(), cluster.registry);
    }
  }
}

}  // namespace
}  // namespace drumlin::placement
