// The disks that the registry names, and the restarts that their ids make lossless.
#include "placement/disks.h"

#include <gtest/gtest.h>

#include "placement/changes.h"
#include "placement/restarts.h"

namespace drumlin::placement {
namespace {

constexpr NodeId kReplacedNode(3);

// "13": nodes 1 and 3.
Nodes nodes_by_digit(std::string_view digits) {
  Nodes out;
  for (const char digit : digits)
    out.emplace(static_cast<uint64_t>(digit - '0'));
  return out;
}

// Three founders at version 7. Shard 0 is on all, and shard 1 on the first two.
Registry registry_with_disks() {
  std::map<NodeId, NodeRecord> founders;
  for (const NodeId id : nodes_by_digit("123"))
    founders[id].incarnation = 100 + id.value();
  ShardTable table;
  table.replicas = {{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(1), NodeId(2)}};
  Registry out = Registry::of_founders(std::move(founders), table);
  out.version = 7;
  out.names_disks = true;
  return out;
}

// Each step is stored under a version of its own.
DiskId replace_disk_in(Registry& registry, uint64_t incarnation) {
  retire_disk(registry, kReplacedNode, /*forked=*/false);
  ++registry.version;
  enter_disk(registry, kReplacedNode, incarnation);
  ++registry.version;
  return registry.nodes.at(kReplacedNode).disk;
}

TEST(NamedDisks, ARetiredDiskLeavesItsNodeWaitingAndItsShardsMoving) {
  Registry registry = registry_with_disks();
  EXPECT_FALSE(is_retired(registry, kReplacedNode, DiskId()));
  retire_disk(registry, kReplacedNode, /*forked=*/false);
  EXPECT_TRUE(is_retired(registry, kReplacedNode, DiskId()));
  EXPECT_FALSE(is_retired(registry, NodeId(2), DiskId()));
  EXPECT_TRUE(awaits_disk(registry, kReplacedNode));
  EXPECT_EQ(nodes_without_disk(registry), Nodes{kReplacedNode});
  EXPECT_TRUE(registry.shards[0].moving);
  EXPECT_FALSE(registry.shards[1].moving);

  const Registry once = registry;
  retire_disk(registry, kReplacedNode, /*forked=*/false);
  EXPECT_EQ(registry, once);
}

TEST(NamedDisks, EachDiskHasAnIdAndBootsOfItsOwn) {
  Registry registry = registry_with_disks();
  const DiskId second = replace_disk_in(registry, 200);
  EXPECT_EQ(second, DiskId(registry.version));
  EXPECT_EQ(first_boot_of(registry.nodes.at(kReplacedNode)), kBootsPerDisk);
  EXPECT_FALSE(awaits_disk(registry, kReplacedNode));
  const Registry earlier = registry;

  const DiskId third = replace_disk_in(registry, 300);
  EXPECT_EQ(first_boot_of(registry.nodes.at(kReplacedNode)), 2 * kBootsPerDisk);
  EXPECT_TRUE(is_retired(registry, kReplacedNode, DiskId()));
  EXPECT_TRUE(is_retired(registry, kReplacedNode, second));
  EXPECT_FALSE(is_retired(registry, kReplacedNode, third));
  EXPECT_FALSE(is_retired(earlier, kReplacedNode, third)) << "a copy that lags";
}

TEST(NamedDisks, AForkPassesTheBootsOfDisksThatOnlyLostNodesKnow) {
  Registry lost = registry_with_disks();
  retire_disk(lost, kReplacedNode, /*forked=*/false);
  Registry remaining = lost;
  replace_disk_in(lost, 200);
  replace_disk_in(lost, 300);
  retire_disk(remaining, kReplacedNode, /*forked=*/true);
  EXPECT_GT(first_boot_of(remaining.nodes.at(kReplacedNode)),
            first_boot_of(lost.nodes.at(kReplacedNode)));
}

TEST(NamedDisks, AJoinEntersTheDiskAtItsEnd) {
  Registry registry = registry_with_disks();
  const NodeId id = join(registry, {{"fourth"}, "", NodeId()}, WallTime()).value();
  ++registry.version;
  EXPECT_EQ(nodes_without_disk(registry), Nodes{id});
  EXPECT_FALSE(awaits_disk(registry, id));
  confirm_join(registry, id, 400);
  ++registry.version;
  EXPECT_EQ(registry.nodes.at(id).disk, DiskId(registry.version));
  EXPECT_EQ(registry.nodes.at(id).incarnation, 400U);
}

TEST(NamedDisks, NothingIsRetiredBeforeTheRegistryNamesDisks) {
  Registry registry = registry_with_disks();
  registry.names_disks = false;
  registry.nodes.at(kReplacedNode).incarnation = 0;
  EXPECT_FALSE(is_retired(registry, kReplacedNode, DiskId()));
  EXPECT_FALSE(awaits_disk(registry, kReplacedNode));
  EXPECT_EQ(nodes_without_disk(registry), Nodes());
}

TEST(NamedDisks, FormatFiveKeepsThem) {
  Registry registry = registry_with_disks();
  registry.version += Registry::kVersionLeap;
  registry.balance = Registry::Balance::kFixed;
  replace_disk_in(registry, 200);
  retire_disk(registry, NodeId(2), /*forked=*/true);
  const std::string bytes = registry.encode();
  EXPECT_EQ(bytes.front(), 5);
  EXPECT_EQ(Registry::decode(bytes).value(), registry);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Registry::decode(bytes.substr(0, size)).ok()) << size;

  --registry.version;  // no registry knows a disk of a later one
  EXPECT_TRUE(Registry::decode(registry.encode()).status().is(Code::kCorrupt));
}

ReplicaView intact_view(uint64_t last_index, const char* voters, const char* outgoing = "") {
  ReplicaView out{ReplicaView::Copy::kWhole, true, false, 4, 4, last_index};
  out.voters = nodes_by_digit(voters);
  out.outgoing = nodes_by_digit(outgoing);
  return out;
}

ShardRestart needed_restart(const ShardViews& views) {
  return plan_restart(1, views, {NodeId(1)}, WallTime()).value().value();
}

TEST(LosslessRestarts, NeedAnIntactVoterInEveryMajority) {
  struct Case {
    const char* voters;
    const char* outgoing;
    const char* remaining;
    bool lossless;
  };
  for (const Case& each : std::vector<Case>{{"12", "", "1", true},
                                            {"123", "", "1", false},
                                            {"1234", "", "12", true},
                                            {"1234", "", "1", false},
                                            {"2", "", "1", false},
                                            {"1", "12", "1", true},
                                            {"12", "123", "1", false},
                                            {"123", "12", "1", false}}) {
    ShardViews views;
    for (const NodeId id : nodes_by_digit(each.remaining))
      views[id] = intact_view(20, each.voters, each.outgoing);
    EXPECT_EQ(needed_restart(views).lossless, each.lossless)
        << each.remaining << " of " << each.voters << " and " << each.outgoing;
  }
}

TEST(LosslessRestarts, AreRuledOutByAnyDoubt) {
  const ReplicaView intact = intact_view(20, "12");
  ReplicaView shortened = intact;
  shortened.shortened = true;
  EXPECT_FALSE(needed_restart({{NodeId(1), shortened}}).lossless);
  ReplicaView aside = intact;
  aside.copy = ReplicaView::Copy::kSetAside;
  EXPECT_FALSE(needed_restart({{NodeId(1), intact}, {NodeId(3), aside}}).lossless);
  ReplicaView ahead = intact_view(21, "12");
  ahead.copy = ReplicaView::Copy::kFilling;
  ahead.has_state = false;
  EXPECT_FALSE(needed_restart({{NodeId(1), intact}, {NodeId(3), ahead}}).lossless);
}

TEST(LosslessRestarts, ANewDiskDoesNotCountAsTheVoterThatItReplaces) {
  ShardViews views{{NodeId(1), intact_view(20, "123")}, {NodeId(2), intact_view(10, "123")}};
  views.at(NodeId(2)).disk = DiskId(9);
  const ShardRestart restart = needed_restart(views);
  EXPECT_FALSE(restart.lossless);
  EXPECT_EQ(restart.disks, (std::map<NodeId, DiskId>{{NodeId(2), DiskId(9)}}));

  views.at(NodeId(1)).disks = restart.disks;
  EXPECT_FALSE(plan_restart(1, views, {NodeId(1)}, WallTime()).value());
}

TEST(LosslessRestarts, KeepTheTargetAndWaitForTheNewDisk) {
  ShardRestart restart = needed_restart({{NodeId(1), intact_view(20, "12")}});
  Registry registry = registry_with_disks();
  record_restarts(registry, {restart}, {NodeId(2)});
  EXPECT_EQ(registry.shards[1].target.voters, nodes_by_digit("12"));
  EXPECT_EQ(registry.shards[1].voters, nodes_by_digit("1"));
  EXPECT_EQ(registry.nodes.at(NodeId(2)).state, NodeRecord::State::kActive);

  restart.lossless = false;
  record_restarts(registry, {restart}, {NodeId(2)});
  EXPECT_EQ(registry.shards[1].target.voters, nodes_by_digit("1"));
  EXPECT_EQ(registry.nodes.at(NodeId(2)).state, NodeRecord::State::kDead);
}

}  // namespace
}  // namespace drumlin::placement
