// ClusterTime: which time a node uses when clocks are wrong, and what it logs.
#include "replica/cluster_time.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

struct ClusterTimeTest : ::testing::Test {
  // Starts node 1 of a cluster of `nodes`.
  void begin(uint64_t nodes) {
    ClusterTime::Peers peers;
    for (uint64_t node = 2; node <= nodes; ++node)
      peers.emplace(NodeId(node), &clocks[node]);
    time = std::make_unique<ClusterTime>(world, observe::Observer{log, metrics}, NodeId(1), peers);
  }
  // `ahead`: the offsets of the peers' clocks. Peers that are not listed do not answer.
  void after_a_while(const std::map<uint64_t, Duration>& ahead, Duration own = {}) {
    world.run([&] {
      ASSERT_TRUE(world.sleep_for(2 * rpc::PeerClock::kSilence).ok());
      world.clock().wall_ahead = own;
      const Instant now = world.clock().now();
      for (const auto& [node, off] : ahead)
        clocks[node].answered(now, now, truth() + off);
      time->look();
    });
  }
  WallTime truth() { return world.clock().wall() - world.clock().wall_ahead; }
  Duration ahead() { return time->now().time - truth(); }

  test::World world;
  observe::Metrics metrics;
  std::vector<std::string> lines;
  observe::Log log{world.clock(), NodeId(1), observe::Level::kWarn,
                   [this](observe::Level, std::string_view line) { lines.emplace_back(line); }};
  std::map<uint64_t, rpc::PeerClock> clocks;
  std::unique_ptr<ClusterTime> time;
};

TEST_F(ClusterTimeTest, TwoClocksOfFiveMakeNoStep) {
  begin(5);
  after_a_while({{2, 0s}, {3, 0s}});
  after_a_while({{2, 2h}, {3, 2h}});
  EXPECT_FALSE(time->report().step);
  EXPECT_EQ(time->range(world.clock(), time->now().time).earliest, truth());
  after_a_while({{2, 2h}, {3, 2h}, {4, 2h}});
  EXPECT_TRUE(time->report().step);
}

TEST_F(ClusterTimeTest, ASingleNodeUsesItsOwnClock) {
  begin(1);
  after_a_while({}, 2h);
  EXPECT_EQ(ahead(), 2h);
  EXPECT_TRUE(time->now().sure);
}

TEST_F(ClusterTimeTest, AWrongClockIsClampedToTheMedian) {
  begin(3);
  after_a_while({{2, 0s}, {3, 10ms}}, 2h);
  EXPECT_EQ(ahead(), 10ms + ClusterTime::kBound);
  after_a_while({{2, 0s}, {3, 10ms}}, -2h);
  EXPECT_EQ(ahead(), -ClusterTime::kBound);
  after_a_while({{2, 0s}, {3, -2h}}, 20ms);
  EXPECT_EQ(ahead(), 20ms) << "a right one is left alone";
}

TEST_F(ClusterTimeTest, TwoDivergingClocksKeepTheAgreedTime) {
  begin(3);
  after_a_while({{2, 0s}, {3, 0s}});
  after_a_while({{2, 0s}}, 2h);
  EXPECT_EQ(ahead(), ClusterTime::kBound);
  EXPECT_TRUE(time->now().sure);
  after_a_while({{2, -1h}}, 0s);
  EXPECT_EQ(ahead(), 0s);
  after_a_while({{2, 1h}}, 1h);
  EXPECT_EQ(ahead(), 1h) << "both say so";
  after_a_while({}, -1h);
  EXPECT_EQ(ahead(), 1h - ClusterTime::kBound) << "nobody answers";
  EXPECT_FALSE(time->now().sure);
}

TEST_F(ClusterTimeTest, WithoutAgreementANodeUsesItsOwnClock) {
  begin(3);
  after_a_while({{2, 0s}}, 2h);
  EXPECT_EQ(ahead(), 2h);
  EXPECT_FALSE(time->now().sure);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_NE(lines[0].find("no majority says which is right"), std::string::npos);
}

// A wrong clock was trusted because no others answered. Once it is corrected, its earlier readings
// no longer count.
TEST_F(ClusterTimeTest, AnUnconfirmedTimeDoesNotBlockACorrection) {
  begin(3);
  after_a_while({}, 2h);
  EXPECT_EQ(ahead(), 2h);
  world.clock().wall_ahead = 0s;
  EXPECT_EQ(ahead(), 0s);
  after_a_while({{2, 0s}}, 2h);
  EXPECT_EQ(ahead(), 2h);
  world.clock().wall_ahead = 0s;
  EXPECT_EQ(ahead(), 0s);
}

TEST_F(ClusterTimeTest, AfterAPauseNothingIsSure) {
  begin(3);
  after_a_while({{2, 0s}, {3, 0s}});
  EXPECT_TRUE(time->now().sure);
  world.run([&] { ASSERT_TRUE(world.sleep_for(2 * rpc::PeerClock::kSilence).ok()); });
  EXPECT_FALSE(time->now().sure);
  EXPECT_EQ(time->now().clocks, 1u);
}

TEST_F(ClusterTimeTest, LogsOnceWhenAClockGoesWrongAndOnceWhenItRecovers) {
  begin(3);
  for (int i = 0; i < 5; ++i)
    after_a_while({{2, 0s}, {3, 2h}});
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_NE(lines[0].find("check NTP on node 3"), std::string::npos) << lines[0];
  EXPECT_NE(lines[0].find("\"ahead_s\":7200"), std::string::npos) << lines[0];
  EXPECT_EQ(metrics.gauge("drumlin_clock_peer_offset_seconds", "").Value(), 7200);
  for (int i = 0; i < 5; ++i)
    after_a_while({{2, 0s}, {3, 0s}});
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_NE(lines[1].find("the clock of node 3 is right again"), std::string::npos) << lines[1];
  after_a_while({{2, 0s}, {3, 0s}}, -1h);
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_NE(lines[2].find("check NTP on node 1"), std::string::npos) << lines[2];
  EXPECT_EQ(metrics.gauge("drumlin_clock_offset_seconds", "").Value(), -3600);
}

}  // namespace
}  // namespace drumlin::replica
