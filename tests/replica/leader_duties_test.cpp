// Which times a leader gives its entries, when it takes the date of its shard back, and when it
// adds a node of an older release.
#include "replica/leader_duties.h"

#include <gtest/gtest.h>

#include <array>

#include "replica/cluster_time.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

// Node 2 serves the level of membership changes, and is to become a voter beside node 1.
struct GrowingCluster final : ClusterView {
  GrowingCluster() {
    placements_.resize(1);
    placements_[0].target = raft::Membership{{NodeId(1), NodeId(2)}, {}, {}};
  }
  std::optional<uint32_t> level_of(NodeId /*node*/) const override { return shard::kMembership; }
};

// The only replica of a shard, on node 1.
struct DutyTest : ::testing::Test, Loop {
  static raft::Raft::Config config() {
    raft::Raft::Config out;
    out.self = NodeId(1);
    out.voters = {NodeId(1)};
    return out;
  }
  void apply_level(uint32_t level, WallTime time) {
    const auto command = shard::command_of(shard::RaiseLevel{level, "a name"}, {}, time);
    const raft::Entry entry{Term(1), LogIndex(1), raft::EntryKind::kCommand,
                            Blob(shard::encode(command))};
    std::string reply;
    EXPECT_TRUE(applier->try_apply(entry, reply).ok());
  }
  LedShard led_shard() {
    return {services,
            *this,
            GroupId(0),
            core,
            *applier,
            pause,
            [this](const shard::Payload& /*command*/) -> Result<raft::Proposed> {
              ++proposals;
              return raft::Proposed();
            }};
  }

  void wake(GroupId /*group*/) override {}
  Semaphore& snapshot_turns(NodeId /*peer*/) override { return turns; }
  void tell(NodeId /*to*/, uint8_t /*kind*/, std::string /*payload*/) override {}
  void await_append(GroupId /*group*/, Lsn /*lsn*/, uint64_t /*append*/, LogIndex /*last*/,
                    Term /*term*/) override {}

  drumlin::test::World world;
  drumlin::test::Storage storage;
  GrowingCluster cluster;
  Services made = storage.services(world, world.observer());
  Services services{made.runtime, made.observer, made.wal,    made.hard_states,
                    made.kv,      made.bodies,   nullptr,     made.superblock,
                    made.nodes,   cluster,       made.options};
  std::unique_ptr<Applier> applier = *Applier::open(services, 0);
  raft::Raft core{config(), {}, raft::Log(1U << 20), LogIndex()};
  WritePause pause{world};
  Semaphore turns{world.scheduler(), world.clock(), 1};
  int proposals = 0;
};

struct LeaderTest : DutyTest {
  LeaderTest() {
    services.options.self = NodeId(1);
    while (core.role() != raft::Role::kCandidate)
      core.tick();
    core.hard_state_persisted(core.take_output().hard_state.value());
    const raft::Output output = core.take_output();
    core.log_persisted(output.appends.at(0).id);
  }
};

// The cluster is a single node, whose clock has been right so far.
struct EntryClockTest : LeaderTest {
  EntryClockTest() {
    apply_level(shard::kTimeBounds, world.clock().wall());
    time.look();
    (void)clock.now();
  }
  // The time of an entry, when the clock has had this error for that long.
  shard::EntryTime after(Duration passed, Duration error) {
    world.clock().wall_ahead = error;
    world.run([&] { world.sleep_for(passed).ignore(); });
    time.look();
    return clock.now();
  }
  const ClusterTime* clocks() const override { return &time; }

  const WallTime begin = world.clock().wall();
  ClusterTime time{world, world.observer(), NodeId(1), {}};
  EntryClock clock{led_shard()};
};

TEST_F(EntryClockTest, AddsNothingWhileTheClockIsRight) {
  EXPECT_FALSE(after(1h, 0s).has_doubt());
}

TEST_F(EntryClockTest, AgesGoOnWhenTheClockHasGoneBack) {
  const shard::EntryTime entry = after(1024ms, -10min);
  EXPECT_EQ(entry.earliest(), begin + 1024ms - 10min);
  EXPECT_EQ(entry.instant(), begin + 1024ms);
  EXPECT_FALSE(after(1s, 0s).has_doubt());
}

TEST_F(EntryClockTest, AgesGoOnAfterThatStepHasCounted) {
  (void)after(1s, -10min);
  const WallTime counted = after(1h, -10min).instant();
  EXPECT_EQ(after(1024s, -10min).instant(), counted + 1023s);
}

TEST_F(EntryClockTest, ANewLeaderOfAnIdleShardDoesNotBeginAtItsLastEntry) {
  (void)after(720h, 0s);
  world.clock().wall_ahead = -9000h;
  EXPECT_EQ(EntryClock(led_shard()).now().instant(), begin + 720h);
}

TEST_F(EntryClockTest, TheInstantIsNoLongerAheadOnceTheClockIsCorrected) {
  (void)after(1s, -10min);
  EXPECT_EQ(clock.ahead(), 10min);
  world.clock().wall_ahead = 0s;
  EXPECT_EQ(clock.ahead(), 0s);
}

TEST_F(EntryClockTest, AStandbyForgetsWhatItHasMeasured) {
  (void)after(1s, -10min);
  ASSERT_TRUE(after(1h, -10min).has_doubt());
  uint64_t revision = 0;
  for (const auto role : {shard::SiteRole::kStandby, shard::SiteRole::kPrimary}) {
    const shard::EntryTime now = clock.now();
    auto command = shard::command_of(shard::SetSite{++revision, role, 1, 1}, {}, now.stamp);
    command.doubt = now.doubt;
    const raft::Entry entry{Term(1), applier->applied() + 1, raft::EntryKind::kCommand,
                            Blob(shard::encode(command))};
    std::string reply;
    ASSERT_TRUE(applier->try_apply(entry, reply).ok());
  }
  EXPECT_FALSE(after(1s, -10min).has_doubt());
}

TEST_F(EntryClockTest, AgesIgnoreAJumpForward) {
  const shard::EntryTime entry = after(4s, 24h);
  EXPECT_EQ(entry.stamp, begin + 4s + 24h);
  EXPECT_EQ(entry.earliest(), begin + 4s);
  EXPECT_EQ(entry.instant(), begin + 4s);
}

// Node 1 leads, and has applied the level that node 2 serves.
struct MoverTest : LeaderTest {
  MoverTest() { apply_level(shard::kMembership, world.clock().wall()); }
  LevelRaiser raiser{led_shard()};
  Mover mover{led_shard(), raiser};
};

TEST_F(MoverTest, AddsAnOlderNodeThatServesTheLevel) {
  mover.tick();
  EXPECT_TRUE(core.members().contains(NodeId(2)));
}

TEST_F(MoverTest, AddsNoOlderNodeWhileAHigherLevelIsInTheLog) {
  raiser.tick();
  ASSERT_EQ(proposals, 1);
  mover.tick();
  EXPECT_FALSE(core.members().contains(NodeId(2)));
}

TEST(LevelAllowedBy, ASilentReplicaDoesNotPreventItsOwnRemoval) {
  EXPECT_EQ(level_allowed_by(std::nullopt, /*leaves=*/true), shard::kMembership);
  EXPECT_EQ(level_allowed_by(std::nullopt, /*leaves=*/false), 0U);
  EXPECT_EQ(level_allowed_by(shard::kUniqueUploads, /*leaves=*/true), shard::kUniqueUploads);
}

// The shard's date is an hour in the future, and the cluster has three clocks.
struct DateCorrectorTest : DutyTest {
  DateCorrectorTest() { apply_level(1, world.clock().wall() + 1h); }
  // Returns the number of commands that the leader proposes in a minute.
  int corrections(bool peers_answer, int leads_from_second = 0) {
    DateCorrector corrector(led_shard());
    world.run([&] {
      for (int second = 0; second < 60; ++second) {
        world.sleep_for(1s).ignore();
        for (rpc::PeerClock& peer : peers) {
          const Instant now = world.clock().now();
          if (peers_answer) peer.answered(now, now, world.clock().wall());
        }
        time.look();
        core.set_state_lost(second == refilled_at_second);
        corrector.watch();
        if (second >= leads_from_second) corrector.tick();
      }
    });
    return proposals;
  }

  const ClusterTime* clocks() const override { return &time; }

  int refilled_at_second = -1;
  std::array<rpc::PeerClock, 2> peers;
  ClusterTime time{
      world, world.observer(), NodeId(1), {{NodeId(2), &peers.at(0)}, {NodeId(3), &peers.at(1)}}};
};

TEST_F(DateCorrectorTest, CorrectsTheDateIfAMajorityOfClocksAgrees) {
  EXPECT_GT(corrections(/*peers_answer=*/true), 0);
}

TEST_F(DateCorrectorTest, ANewLeaderCountsItsTimeAsAFollower) {
  EXPECT_EQ(corrections(/*peers_answer=*/true, /*leads_from_second=*/59), 1);
}

TEST_F(DateCorrectorTest, ARefilledReplicaWaitsAgain) {
  refilled_at_second = 50;
  EXPECT_EQ(corrections(/*peers_answer=*/true, /*leads_from_second=*/51), 0);
}

TEST_F(DateCorrectorTest, DoesNotTrustTheLeadersClockAlone) {
  EXPECT_EQ(corrections(/*peers_answer=*/false), 0);
}

}  // namespace
}  // namespace drumlin::replica
