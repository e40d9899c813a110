// When a leader takes the date of its shard back.
#include "replica/leader_duties.h"

#include <gtest/gtest.h>

#include <array>

#include "replica/cluster_time.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

// Node 1 of three leads a shard whose date is an hour in the future.
struct DateCorrectorTest : ::testing::Test, Loop {
  DateCorrectorTest() {
    const auto command =
        shard::command_of(shard::RaiseLevel{1, "a name"}, {}, world.clock().wall() + 1h);
    const raft::Entry entry{Term(1), LogIndex(1), raft::EntryKind::kCommand,
                            Blob(shard::encode(command))};
    std::string reply;
    EXPECT_TRUE(applier->try_apply(entry, reply).ok());
  }
  static raft::Raft::Config config() {
    raft::Raft::Config out;
    out.self = NodeId(1);
    out.voters = {NodeId(1), NodeId(2), NodeId(3)};
    return out;
  }
  // Returns the number of commands that the leader proposes in a minute.
  int corrections(bool peers_answer) {
    int count = 0;
    DateCorrector corrector({services, *this, GroupId(0), core, *applier, pause,
                             [&](const shard::Payload& /*command*/) -> Result<raft::Proposed> {
                               ++count;
                               return raft::Proposed();
                             }});
    world.run([&] {
      for (int second = 0; second < 60; ++second) {
        world.sleep_for(1s).ignore();
        for (rpc::PeerClock& peer : peers) {
          const Instant now = world.clock().now();
          if (peers_answer) peer.answered(now, now, world.clock().wall());
        }
        time.look();
        corrector.tick();
      }
    });
    return count;
  }

  const ClusterTime* clocks() const override { return &time; }
  void wake(GroupId /*group*/) override {}
  Semaphore& snapshot_turns(NodeId /*peer*/) override { return turns; }
  void tell(NodeId /*to*/, uint8_t /*kind*/, std::string /*payload*/) override {}
  void await_append(GroupId /*group*/, Lsn /*lsn*/, uint64_t /*append*/, LogIndex /*last*/,
                    Term /*term*/) override {}

  drumlin::test::World world;
  drumlin::test::Storage storage;
  Services services = storage.services(world, world.observer());
  std::unique_ptr<Applier> applier = *Applier::open(services, 0);
  raft::Raft core{config(), {}, raft::Log(0), LogIndex()};
  WritePause pause{world};
  Semaphore turns{world.scheduler(), world.clock(), 1};
  std::array<rpc::PeerClock, 2> peers;
  ClusterTime time{
      world, world.observer(), NodeId(1), {{NodeId(2), &peers.at(0)}, {NodeId(3), &peers.at(1)}}};
};

TEST_F(DateCorrectorTest, CorrectsTheDateIfAMajorityOfClocksAgrees) {
  EXPECT_GT(corrections(/*peers_answer=*/true), 0);
}

TEST_F(DateCorrectorTest, DoesNotTrustTheLeadersClockAlone) {
  EXPECT_EQ(corrections(/*peers_answer=*/false), 0);
}

}  // namespace
}  // namespace drumlin::replica
