// The step from which on the registry names disks.
#include "membership/disks/first_disks.h"

#include <gtest/gtest.h>

#include "placement/disks.h"

namespace drumlin::membership {
namespace {

// Founders at version 0, which have all answered, and reach each other.
struct UnnamedDisks {
  explicit UnnamedDisks(uint64_t founders, uint64_t boot = 1) {
    for (uint64_t id = 1; id <= founders; ++id)
      registry.nodes[NodeId(id)] = {};
    for (const auto& [id, node] : registry.nodes) {
      NodeReport& report = survey.nodes[id];
      report.incarnation = 100 + id.value();
      report.boot = boot;
      report.admitted = true;
      report.just_admitted = boot == 1;
      report.hears = registry.active();
      report.hears.erase(id);
    }
  }
  bool agree() const { return agree_on_disks(registry, survey); }

  placement::Registry registry;
  Survey survey;
};

TEST(FirstDisks, AllNodesMustTakePartAndReachEachOther) {
  EXPECT_TRUE(UnnamedDisks(1).agree());
  EXPECT_TRUE(UnnamedDisks(3).agree());
  UnnamedDisks silent(3);
  silent.survey.nodes.erase(NodeId(3));
  EXPECT_FALSE(silent.agree());
  UnnamedDisks fresh(3);
  fresh.survey.nodes.at(NodeId(3)).admitted = false;
  EXPECT_FALSE(fresh.agree());
  UnnamedDisks refused(3);
  refused.survey.nodes.at(NodeId(2)).hears.erase(NodeId(3));
  EXPECT_FALSE(refused.agree());
}

TEST(FirstDisks, AnUnfinishedJoinIsLeftOut) {
  UnnamedDisks cluster(3);
  cluster.registry.nodes[NodeId(4)].state = placement::NodeRecord::State::kJoining;
  ASSERT_TRUE(cluster.agree());
  name_first_disks(cluster.registry, cluster.survey, /*moves=*/true);
  EXPECT_EQ(placement::nodes_without_disk(cluster.registry), placement::Nodes{NodeId(4)});
}

TEST(FirstDisks, KeepIdZeroAndTheirRangeOfBoots) {
  UnnamedDisks cluster(2, 5);
  cluster.survey.nodes.at(NodeId(2)).boot = 3 * placement::kBootsPerDisk + 5;
  name_first_disks(cluster.registry, cluster.survey, /*moves=*/true);
  EXPECT_TRUE(cluster.registry.names_disks);
  for (const auto& [id, node] : cluster.registry.nodes) {
    EXPECT_EQ(node.incarnation, 100 + id.value());
    EXPECT_FALSE(placement::is_retired(cluster.registry, id, DiskId()));
  }
  placement::retire_disk(cluster.registry, NodeId(2), /*forked=*/false);
  EXPECT_EQ(placement::first_boot_of(cluster.registry.nodes.at(NodeId(2))),
            4 * placement::kBootsPerDisk);
}

TEST(FirstDisks, OnlyAFounderThatWasJustAdmittedMakesANewCluster) {
  UnnamedDisks cluster(3, 2);
  EXPECT_FALSE(is_new_cluster(cluster.registry, cluster.survey));
  cluster.survey.nodes.at(NodeId(3)).just_admitted = true;
  EXPECT_TRUE(is_new_cluster(cluster.registry, cluster.survey));
  cluster.registry.nodes.at(NodeId(3)).incarnation = 103;  // it has joined
  EXPECT_FALSE(is_new_cluster(cluster.registry, cluster.survey));
}

TEST(FirstDisks, AnUpgradedClusterMovesNoMoreThanBefore) {
  using enum placement::Registry::Balance;
  struct Case {
    const char* why;
    uint64_t founders;
    uint64_t boot;
    bool moves;
    placement::Registry::Balance expected;
    uint64_t version = 0;
    placement::Registry::Balance before = kUntilFirstChange;
  };
  const std::vector<Case> cases = {
      {"a new cluster", 3, 1, true, kOn},
      {"whose settings forbid moves", 3, 1, false, kFixed},
      {"whose operator was quicker", 3, 1, true, kOff, 2, kOff},
      {"an upgrade without a registry", 3, 2, true, kFixed},
      {"which five founders would have made", 5, 2, true, kUntilFirstChange},
      {"but not with those settings", 5, 2, false, kFixed},
      {"an upgrade with a registry", 3, 2, true, kUntilFirstChange, 2},
  };
  for (const Case& each : cases) {
    UnnamedDisks cluster(each.founders, each.boot);
    cluster.registry.version = each.version;
    cluster.registry.balance = each.before;
    name_first_disks(cluster.registry, cluster.survey, each.moves);
    EXPECT_EQ(cluster.registry.balance, each.expected) << each.why;
  }
}

}  // namespace
}  // namespace drumlin::membership
