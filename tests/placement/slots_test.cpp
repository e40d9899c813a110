// Where the slots of stripe sets go.
#include "placement/slots.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "placement/changes.h"

namespace drumlin::placement {
namespace {

constexpr coding::Scheme kFourAndTwo{4, 2};
constexpr coding::Scheme kEightAndThree{8, 3};
constexpr uint32_t kShardsWithSlots = 256;

// One node for each letter, which is its zone.
Registry cluster_in_zones(std::string_view zones) {
  std::map<NodeId, NodeRecord> nodes;
  std::vector<NodeId> ids;
  for (const char zone : zones)
    nodes[ids.emplace_back(ids.size() + 1)].zone = zone;
  return Registry::of_founders(nodes, plan(ids, kShardsWithSlots, std::min<size_t>(3, ids.size())));
}

std::pair<size_t, size_t> survived(std::string_view zones, coding::Scheme scheme) {
  const Tolerance tolerance = tolerance_of(cluster_in_zones(zones), scheme);
  return {tolerance.nodes, tolerance.zones};
}

TEST(Slots, ClustersSurviveWhatTheManualSays) {
  using Survived = std::pair<size_t, size_t>;
  for (const char* few : {"aaa", "aaaa", "aaaaa"})
    EXPECT_EQ(survived(few, kFourAndTwo), Survived(1, 0));
  EXPECT_EQ(survived("aaaaaa", kFourAndTwo), Survived(2, 0));
  EXPECT_EQ(survived("aabbcc", kFourAndTwo), Survived(2, 1));
  EXPECT_EQ(survived("aaaaaabbcc", kFourAndTwo), Survived(2, 1));
  EXPECT_EQ(survived("aaaabc", kFourAndTwo), Survived(1, 1));
  EXPECT_EQ(survived("aaaa", kEightAndThree), Survived(1, 0));
  EXPECT_EQ(survived("aaabbbcccddd", kEightAndThree), Survived(3, 1));
  EXPECT_TRUE(plan_slots(cluster_in_zones("aa"), 0, kFourAndTwo, {}).empty());
}

TEST(Slots, AJoinMovesOnlyTheShareOfTheNewNode) {
  const Registry before = cluster_in_zones("aaaaaaaa");
  const Registry after = cluster_in_zones("aaaaaaaaa");
  size_t moved = 0;
  for (uint32_t shard = 0; shard < kShardsWithSlots; ++shard) {
    const std::vector<NodeId> old = plan_slots(before, shard, kFourAndTwo, {});
    const std::vector<NodeId> next = plan_slots(after, shard, kFourAndTwo, old);
    EXPECT_EQ(plan_slots(after, shard, kFourAndTwo, next), next);
    for (size_t slot = 0; slot < old.size(); ++slot) {
      EXPECT_TRUE(next[slot] == old[slot] || next[slot] == NodeId(9));
      moved += next[slot] == old[slot] ? 0 : 1;
    }
  }
  EXPECT_NEAR(static_cast<double>(moved), kShardsWithSlots * 6.0 / 9, 25);
}

// Each slot takes one byte. Node 1 has `capacity`, and the others 500.
Load load_of_slots(const Registry& registry, uint64_t capacity) {
  Load load;
  load.shards.resize(kShardsWithSlots);
  for (const auto& [id, node] : registry.nodes)
    load.nodes[id] = {true, false, 500, 500};
  load.nodes[NodeId(1)] = {true, false, capacity, capacity};
  for (uint32_t shard = 0; shard < kShardsWithSlots; ++shard) {
    for (const NodeId node : plan_slots(registry, shard, kFourAndTwo, {}))
      load.nodes[node].free -= std::min<uint64_t>(load.nodes[node].free, 1);
  }
  return load;
}

Registry weighed(Registry registry, uint64_t capacity) {
  registry.coding = {1, kFourAndTwo, 0};
  for (int step = 0; step < 20; ++step)
    weigh_slots(registry, load_of_slots(registry, capacity), /*settled=*/true);
  return registry;
}

TEST(Slots, ASmallNodeDeclinesSlotsUntilItHasRoomAndAcceptsThemWithMoreDrives) {
  const Registry before = cluster_in_zones("aaaaaaaa");
  const Registry small = weighed(before, 200);
  EXPECT_NEAR(static_cast<double>(load_of_slots(small, 200).nodes.at(NodeId(1)).free), 70, 10);
  EXPECT_EQ(tolerance_of(small, kFourAndTwo).nodes, 2U);
  EXPECT_EQ(weighed(small, 200), small);
  EXPECT_EQ(Registry::decode(small.encode()).value(), small);
  for (uint32_t shard = 0; shard < kShardsWithSlots; ++shard) {
    const std::vector<NodeId> old = plan_slots(before, shard, kFourAndTwo, {});
    const std::vector<NodeId> next = plan_slots(small, shard, kFourAndTwo, old);
    for (size_t slot = 0; slot < old.size(); ++slot)
      EXPECT_TRUE(next[slot] == old[slot] || old[slot] == NodeId(1));
  }
  EXPECT_EQ(weighed(small, 1500).nodes, before.nodes);
}

TEST(Slots, SlotsThatWouldFillTheNodeAgainDoNotReturn) {
  Registry registry = weighed(cluster_in_zones("aaaaaaaa"), 200);
  const Registry before = registry;
  Load load = load_of_slots(registry, 1500);
  for (ShardLoad& shard : load.shards)
    shard.striped_bytes = 4000;
  weigh_slots(registry, load, /*settled=*/true);
  EXPECT_EQ(registry, before);
}

TEST(Slots, SpaceNeverCostsTolerance) {
  for (const char* zones : {"aaaaaa", "aabbbccc"})
    EXPECT_EQ(weighed(cluster_in_zones(zones), 200).nodes, cluster_in_zones(zones).nodes);
}

TEST(Slots, WeighingWaitsForMovesAndAbsentNodes) {
  Registry registry = weighed(cluster_in_zones("aaaaaaaa"), 500);
  Load load = load_of_slots(registry, 200);
  const auto declined = [&](bool settled) {
    Registry next = registry;
    weigh_slots(next, load, settled);
    return next.nodes.at(NodeId(1)).declined_slots;
  };
  EXPECT_EQ(declined(true), 1);
  EXPECT_EQ(declined(false), 0);
  load.nodes[NodeId(1)].unusable = true;  // a move to it would never end
  EXPECT_EQ(declined(false), 1);
  registry.balance = Registry::Balance::kOff;
  EXPECT_EQ(declined(true), 0);
  registry.balance = Registry::Balance::kOn;
  load.nodes.erase(NodeId(2));
  EXPECT_EQ(declined(true), 0);
}

TEST(Slots, WithoutBalancingOnlyTheSlotsOfADrainedNodeMove) {
  Registry after = cluster_in_zones("aaaaaaaaa");
  ASSERT_TRUE(drain(after, NodeId(1)).ok());
  set_balance(after, false);
  for (uint32_t shard = 0; shard < kShardsWithSlots; ++shard) {
    const std::vector<NodeId> old = plan_slots(cluster_in_zones("aaaaaa"), shard, kFourAndTwo, {});
    const std::vector<NodeId> next = plan_slots(after, shard, kFourAndTwo, old);
    for (size_t slot = 0; slot < old.size(); ++slot)
      EXPECT_EQ(next[slot] == old[slot], old[slot] != NodeId(1));
  }
}

TEST(Slots, WholeFragmentsFollowTheReplicas) {
  const Registry registry = cluster_in_zones("aaaaaa");
  const std::vector<NodeId> nodes = plan_slots(registry, 5, {1, 2}, {});
  EXPECT_EQ(Nodes(nodes.begin(), nodes.end()), registry.shards[5].voters);
  EXPECT_TRUE(plan_slots(registry, 5, {1, 4}, {}).empty());
}

TEST(Slots, ASchemeNeedsItsNodesAndIsStored) {
  Registry registry = cluster_in_zones("aaa");
  const std::string without = registry.encode();
  EXPECT_EQ(set_coding(registry, kEightAndThree).code(), Code::kFailedPrecondition);
  EXPECT_EQ(set_coding(registry, {2, 1}).code(), Code::kInvalidArgument);
  hurry_coding(registry);
  EXPECT_EQ(registry.encode(), without);
  ASSERT_TRUE(set_coding(registry, kFourAndTwo).ok());
  EXPECT_EQ(Registry::decode(registry.encode()).value(), registry);
  registry = cluster_in_zones("aaaa");
  ASSERT_TRUE(set_coding(registry, kEightAndThree).ok());
  EXPECT_EQ(drain(registry, NodeId(1)).code(), Code::kFailedPrecondition);
}

}  // namespace
}  // namespace drumlin::placement
