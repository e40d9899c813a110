#include "replica/turns/quiet_groups.h"

#include <gtest/gtest.h>

#include <array>

namespace drumlin::replica {
namespace {

using Idle = QuietGroups::Idle;
using Roster = QuietGroups::Roster;
constexpr size_t kGroup = 300;
constexpr QuietGroups::Timing kTiming{2, 8, 16};

// Node 1 leads one group, and the nodes 2 and 3 follow.
struct QuietGroupsTest : testing::Test {
  struct Node {
    std::optional<Idle> idle;
    QuietGroups groups{kTiming};
    bool is_heard = true;
    int due = 0;  // ticks that the group has got
    std::optional<uint32_t> silence_when_woken = {};
  };
  void run(int ticks) {
    for (Node& node : nodes)
      node.due = 0;
    for (int tick = 0; tick < ticks; ++tick) {
      for (Node& node : nodes) {
        if (node.groups.begin_tick()[kGroup]) node.groups.note(kGroup, node.idle);
        const QuietGroups::Plan plan = node.groups.plan();
        if (plan.woken[kGroup]) node.silence_when_woken = node.groups.silence_of(NodeId(1));
        if (!plan.due[kGroup]) continue;
        ++node.due;
        node.groups.note(kGroup, node.idle);
      }
      for (size_t from = 0; from < nodes.size(); ++from)
        send(from);
    }
  }
  void send(size_t from) {
    for (const auto& [to, roster] : nodes.at(from).groups.rosters()) {
      if (!nodes.at(from).is_heard) continue;
      nodes.at(to.value() - 1)
          .groups.hear(NodeId(from + 1), Roster::decode(roster.encode()).value());
    }
  }
  std::array<size_t, 3> quiet() const {
    return {nodes[0].groups.count(), nodes[1].groups.count(), nodes[2].groups.count()};
  }
  void SetUp() override {
    run(16);
    ASSERT_EQ(nodes[0].due, 16);
    run(6);
    ASSERT_EQ(quiet(), (std::array<size_t, 3>{1, 1, 1}));
  }

  std::array<Node, 3> nodes{{{Idle{true, {NodeId(2), NodeId(3)}, LogIndex(5)}},
                             {Idle{false, {NodeId(1)}, LogIndex(5)}},
                             {Idle{false, {NodeId(1)}, LogIndex(5)}}}};
};

TEST_F(QuietGroupsTest, AQuietGroupGetsEveryEleventhTick) {
  run(110);
  for (const Node& node : nodes)
    EXPECT_EQ(node.due, 10);
}

TEST_F(QuietGroupsTest, ANewEntryWakesTheLeaderAtOnceAndThenItsFollowers) {
  nodes[0].idle->last = LogIndex(6);
  nodes[0].groups.touch(kGroup);
  run(1);
  EXPECT_EQ(nodes[0].due, 1);
  run(2);
  EXPECT_EQ(quiet(), (std::array<size_t, 3>{0, 0, 0}));
  EXPECT_EQ(nodes[1].silence_when_woken, 2U) << "since the last roster that listed the group";
}

TEST_F(QuietGroupsTest, FollowersOfASilentLeaderWakeBeforeTheirTimeoutAndCountTheSilence) {
  nodes[0].is_heard = false;
  run(4);
  EXPECT_EQ(quiet(), (std::array<size_t, 3>{1, 1, 1}));
  run(1);
  EXPECT_EQ(nodes[1].groups.count() + nodes[2].groups.count(), 0U);
  EXPECT_EQ(nodes[1].silence_when_woken, 4U);
}

TEST_F(QuietGroupsTest, OneSilentFollowerWakesTheLeader) {
  nodes[2].is_heard = false;
  run(5);
  EXPECT_EQ(nodes[0].groups.count(), 0U);
}

TEST_F(QuietGroupsTest, AFollowerWithWorkTakesTheRosterForAHeartbeatUntilItsLeaderWakes) {
  Roster of_leader;
  of_leader.leads.set(kGroup);
  EXPECT_TRUE(nodes[1].groups.hear(NodeId(1), of_leader).none());
  nodes[1].idle.reset();
  nodes[1].groups.touch(kGroup);
  run(1);
  EXPECT_TRUE(nodes[1].groups.hear(NodeId(1), of_leader)[kGroup]);
  run(2);
  EXPECT_EQ(nodes[0].groups.count(), 0U);
}

TEST_F(QuietGroupsTest, ARosterIsNoHeartbeatForAGroupThatItsSenderDoesNotLead) {
  nodes[1].idle.reset();
  nodes[1].groups.touch(kGroup);
  run(1);
  EXPECT_TRUE(nodes[1].groups.hear(NodeId(1), Roster()).none());
}

TEST(Roster, AShortOneIsRefused) {
  EXPECT_TRUE(Roster::decode(Roster().encode().substr(1)).is(Code::kCorrupt));
}

}  // namespace
}  // namespace drumlin::replica
