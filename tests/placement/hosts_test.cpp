#include <gtest/gtest.h>

#include "base/rng.h"
#include "placement/slots.h"
#include "tests/placement/moving_cluster.h"

namespace drumlin::placement {
namespace {

// `layout` has a letter for each node: its host.
MovingCluster on_hosts(uint64_t founders, std::string_view layout) {
  MovingCluster cluster(founders, 64);
  for (uint64_t id = 1; id <= layout.size(); ++id) {
    if (id > founders) cluster.add_node();
    cluster.registry.nodes.at(NodeId(id)).host = layout.substr(id - 1, 1);
    cluster.settle();
  }
  return cluster;
}

template <typename Range>
std::string hosts_of(const Registry& registry, const Range& nodes) {
  std::string out;
  for (const NodeId node : nodes)
    out += registry.nodes.at(node).host;
  std::ranges::sort(out);
  return out;
}

void expect_hosts(const MovingCluster& cluster, std::string_view hosts) {
  for (const ShardRecord& shard : cluster.registry.shards)
    ASSERT_EQ(hosts_of(cluster.registry, shard.holders), hosts);
}

TEST(Hosts, TheCopiesFollowTheHosts) {
  const MovingCluster one = on_hosts(1, "aaaa");
  expect_hosts(one, "a");
  EXPECT_EQ(one.registry.copies(), 1U);
  EXPECT_EQ(one.registry.shards_held_by(NodeId(4)), 16U);
  expect_hosts(on_hosts(1, "aabb"), "ab");
  expect_hosts(on_hosts(1, "aaaabc"), "abc");
}

TEST(Hosts, TheFiveVotersOfShardZeroAreNoCopiesOfOtherShards) {
  MovingCluster cluster = on_hosts(5, "abcde");
  ASSERT_EQ(cluster.registry.shards[0].voters.size(), 5U);
  cluster.registry.nodes.at(NodeId(5)).host = "a";
  cluster.registry.factor = 5;
  EXPECT_EQ(cluster.registry.copies(), 4U);
}

TEST(Hosts, ADrainIsRefusedJustAfterTheCopiesWereRaised) {
  MovingCluster cluster = on_hosts(5, "abcde");
  ASSERT_TRUE(set_factor(cluster.registry, 5).ok());
  EXPECT_TRUE(drain(cluster.registry, NodeId(5)).is(Code::kFailedPrecondition));
}

TEST(Hosts, FoundersAreSeparatedWithoutBalancing) {
  expect_hosts(on_hosts(6, "aabbcc"), "abc");
}

TEST(Hosts, ALabelNeverLowersTheCopies) {
  expect_hosts(on_hosts(3, "aaa"), "aaa");
  expect_hosts(on_hosts(3, "aaab"), "aab");
  expect_hosts(on_hosts(3, "aaabc"), "abc");
}

TEST(Hosts, AReplacedDiskKeepsItsPlaceOnASharedHost) {
  for (const std::string_view layout : {"aaa", "aab"}) {
    MovingCluster cluster = on_hosts(3, layout);
    for (uint32_t shard = 0; shard < cluster.registry.shards.size(); ++shard)
      observe(cluster.registry, shard, {{NodeId(2), NodeId(3)}, {}}, /*settled=*/true);
    EXPECT_EQ(cluster.registry.copies(), 3U);
    EXPECT_EQ(plan_moves(cluster.registry, cluster.load).size(), 0U);
  }
}

TEST(Hosts, ADeadHostIsNotRebuiltOnAnother) {
  MovingCluster cluster = on_hosts(3, "abcabc");
  for (const uint64_t id : {1U, 3U, 6U}) {
    cluster.registry.nodes.at(NodeId(id)).state = NodeRecord::State::kDead;
    cluster.load.nodes.at(NodeId(id)).up = false;
  }
  cluster.settle();
  expect_hosts(cluster, "abc");
  EXPECT_EQ(cluster.registry.shards_held_by(NodeId(1)), 0U);
}

TEST(Hosts, CopiesAndSlotsFromBeforeTheLabelsStillHealOnTooFewHosts) {
  const std::vector<NodeId> slots = plan_slots(MovingCluster(6).registry, 1, {4, 2}, {});
  MovingCluster cluster = on_hosts(6, "aaabbb");
  cluster.registry.nodes.at(NodeId(1)).state = NodeRecord::State::kDead;
  ASSERT_TRUE(drain(cluster.registry, NodeId(4)).ok());
  cluster.settle();
  for (const ShardRecord& shard : cluster.registry.shards) {
    EXPECT_TRUE(std::ranges::includes(cluster.registry.active(), shard.holders));
    EXPECT_EQ(shard.voters.size(), 3U);
  }
  const std::vector<NodeId> healed = plan_slots(cluster.registry, 1, {4, 2}, slots);
  EXPECT_EQ(Nodes(healed.begin(), healed.end()), cluster.registry.active());
  EXPECT_TRUE(plan_slots(cluster.registry, 1, {4, 2}, {}).empty());
}

TEST(Hosts, FewerCopiesKeepTheVotersThatAnswer) {
  for (const auto state : {NodeRecord::State::kActive, NodeRecord::State::kDead}) {
    MovingCluster cluster = on_hosts(5, "adebc");
    ASSERT_TRUE(set_factor(cluster.registry, 5).ok());
    cluster.settle();
    for (const uint64_t id : {2U, 3U})
      cluster.registry.nodes.at(NodeId(id)).host = "a";
    for (const uint64_t id : {4U, 5U}) {
      cluster.registry.nodes.at(NodeId(id)).state = state;
      cluster.load.nodes.at(NodeId(id)).up = false;
    }
    ASSERT_TRUE(set_factor(cluster.registry, 3).ok());
    cluster.settle();
    expect_hosts(cluster, "aaa");
  }
}

// Five voters on three hosts in every way, of which the last one or two are silent.
TEST(Hosts, FewerCopiesKeepNoSilentVoterInAnyLayout) {
  MovingCluster five(5, 4);
  ASSERT_TRUE(set_factor(five.registry, 5).ok());
  five.settle();
  for (uint64_t number = 0; number < 243 * 8; ++number) {
    uint64_t rest = number;
    const auto choose = [&](uint64_t ways) { return std::exchange(rest, rest / ways) % ways; };
    MovingCluster cluster = five;
    const NodeId first_silent(4 + choose(2));
    const bool dead = choose(2) == 1;
    for (auto& [id, node] : cluster.registry.nodes) {
      node.host = std::to_string(choose(3));
      cluster.load.nodes.at(id).up = id < first_silent;
      if (dead && id >= first_silent) node.state = NodeRecord::State::kDead;
    }
    ASSERT_TRUE(set_factor(cluster.registry, 1 + (2 * choose(2))).ok());
    cluster.settle();
    for (const ShardRecord& shard : cluster.registry.shards)
      ASSERT_LT(*shard.voters.rbegin(), first_silent) << number;
  }
}

TEST(Hosts, CommandsCountHosts) {
  const auto cluster = [](std::string_view layout) { return on_hosts(1, layout).registry; };
  Registry registry = cluster("aaabb");
  EXPECT_TRUE(set_coding(registry, {4, 2}).is(Code::kFailedPrecondition));
  registry = cluster("abcaa");
  EXPECT_TRUE(set_factor(registry, 5).is(Code::kFailedPrecondition));
  for (const uint64_t to : {1U, 4U, 5U})
    EXPECT_TRUE(move_replica(registry, 1, NodeId(2), NodeId(to)).is(Code::kFailedPrecondition));
  EXPECT_TRUE(drain(registry, NodeId(1)).ok());
  EXPECT_TRUE(drain(registry, NodeId(2)).is(Code::kFailedPrecondition));
}

TEST(Hosts, NoHostHasMoreSlotsThanParityWhileSlotsMove) {
  Registry registry = on_hosts(3, "abcaaabbb").registry;
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    const std::vector<NodeId> before = plan_slots(registry, shard, {4, 2}, {});
    ASSERT_EQ(hosts_of(registry, before), "aabbcc");
    Registry drained = registry;
    for (const uint64_t id : {1U, 2U, 4U, 7U})
      ASSERT_TRUE(drain(drained, NodeId(id)).ok());
    const std::vector<NodeId> after = plan_slots(drained, shard, {4, 2}, before);
    for (size_t slot = 0; slot < before.size(); ++slot)
      ASSERT_EQ(registry.nodes.at(before[slot]).host, registry.nodes.at(after.at(slot)).host);
  }
}

TEST(Hosts, NoPlanPutsTwoReplicasOnAHost) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Rng rng(seed);
    std::string layout = "abc";
    while (layout.size() < 8)
      layout += static_cast<char>('a' + rng.below(5));
    MovingCluster cluster = on_hosts(3, layout);
    for (int step = 0; step < 8; ++step) {
      const NodeId node(rng.between(1, layout.size()));
      cluster.registry.nodes.at(node).state = static_cast<NodeRecord::State>(rng.between(1, 3));
      cluster.load.nodes.at(node).up = rng.chance(2, 3);
      cluster.settle();
      for (const ShardRecord& shard : cluster.registry.shards) {
        const std::string hosts = hosts_of(cluster.registry, shard.holders);
        ASSERT_GE(hosts.size(), 3U) << seed;
        ASSERT_EQ(std::ranges::adjacent_find(hosts), hosts.end()) << seed << " " << hosts;
      }
    }
  }
}

TEST(Hosts, OnlyARegistryWithHostsHasTheNewFormat) {
  const Registry registry = on_hosts(1, "aab").registry;
  EXPECT_EQ(registry.encode()[0], 3);
  EXPECT_EQ(Registry::decode(registry.encode()).value(), registry);
  EXPECT_EQ(MovingCluster(3).registry.encode()[0], 1);
}

}  // namespace
}  // namespace drumlin::placement
