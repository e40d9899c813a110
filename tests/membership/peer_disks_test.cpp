// PeerDisks: a disk takes part only when all others have it on record, and a wiped one never
// again.
#include "membership/peer_disks.h"

#include <gtest/gtest.h>

#include "node/identity.h"
#include "tests/node/configs.h"
#include "tests/wal/machine.h"

namespace drumlin::membership {
namespace {

using node::test::single;
using wal::test::Image;
using wal::test::Machine;

// One boot of node 1.
struct Boot {
  explicit Boot(Config c, const Image& image = {}) : machine(image), config(std::move(c)) {
    DRUMLIN_CHECK_OK(config.validate());
  }
  void run(const std::function<void(PeerDisks&)>& body) {
    machine.run([&] {
      const node::InitialDisk found = node::inspect_disk(machine, config).value();
      if (!found.fresh) {
        superblock = wal::SuperblockStore::open(machine, machine.observer()).value();
      }
      DRUMLIN_CHECK_OK(node::enter_disk(machine, machine.observer(), config, found, superblock));
      peer_disks = std::make_unique<PeerDisks>(
          machine, machine.observer(), config, registry, *superblock,
          PeerDisks::Events{[this] { ++admitted; },
                            [this](const Status& why) { refused.push_back(why); },
                            [this] { return disk; }, recorded});
      body(*peer_disks);
      ended = true;
    });
    EXPECT_TRUE(ended);
  }
  Machine machine;
  Config config;
  std::unique_ptr<wal::SuperblockStore> superblock;
  std::unique_ptr<PeerDisks> peer_disks;
  rpc::DiskPosition disk;
  std::function<void()> recorded;
  placement::Registry registry;
  int admitted = 0;
  std::vector<Status> refused;
  bool ended = false;
};

rpc::PeerIdentity peer(uint64_t node, uint64_t incarnation) {
  return {NodeId(node), incarnation, 1, 0x11, {}, {}, {}};
}
// A life of node 2.
rpc::PeerIdentity life(uint64_t boot, uint64_t run, uint64_t lsn, uint64_t votes = 0) {
  return {NodeId(2), 0xaa, boot, run, {}, {lsn, votes}, {lsn, votes}};
}
// One that knows of earlier ones, the last first.
rpc::PeerIdentity life_after(std::vector<uint64_t> earlier, uint64_t boot, uint64_t run,
                             uint64_t lsn) {
  return {NodeId(2), 0xaa, boot, run, std::move(earlier), {lsn, 0}, {lsn, 0}};
}
Status admit(PeerDisks& m, const rpc::PeerIdentity& who) {
  return m.admit(who).status;
}
void expect_outdated(const rpc::Judgement& judged, const std::string& message) {
  EXPECT_TRUE(judged.status.is(Code::kRefused)) << judged.status.to_string();
  EXPECT_TRUE(judged.outdated);
  EXPECT_NE(judged.status.message().find(message), std::string::npos) << judged.status.message();
  EXPECT_NE(judged.status.message().find("newest data directory"), std::string::npos)
      << "what to do";
}
void expect_outdated_disk(const rpc::Judgement& judged) {
  EXPECT_TRUE(judged.status.is(Code::kRefused));
  EXPECT_TRUE(judged.outdated);
  EXPECT_NE(judged.status.message().find("start node 2 with an empty data directory"),
            std::string::npos)
      << judged.status.message();
}
Image after_power_cut(Boot& boot) {
  return boot.machine.disk().crash([](size_t) { return size_t{0}; });
}

TEST(PeerDisks, OnlyConfiguredNodesAreMembersUntilNodesCanJoin) {
  Boot(cluster(3)).run([](PeerDisks& m) { EXPECT_TRUE(m.check_member(NodeId(4)).ok()); });
  Config earlier = cluster(3);
  earlier.feature_level = shard::kMembership - 1;
  Boot boot(earlier);
  boot.run([](PeerDisks& m) {
    EXPECT_TRUE(m.check_member(NodeId(2)).ok());
    EXPECT_TRUE(m.check_member(NodeId(3)).ok());
    for (const uint64_t stranger : {0u, 4u, 99u}) {
      const Status status = m.check_member(NodeId(stranger));
      EXPECT_TRUE(status.is(Code::kRefused));
      EXPECT_NE(status.message().find("has no node"), std::string::npos);
      EXPECT_TRUE(admit(m, peer(stranger, 5)).is(Code::kRefused));
    }
    EXPECT_NE(m.check_member(NodeId(1)).message().find("there is another node 1"),
              std::string::npos);
  });
}

TEST(PeerDisks, ANewDiskDoesNotWaitForAnUnfinishedJoin) {
  Boot boot(cluster(3));
  boot.registry.nodes[NodeId(3)].state = placement::NodeRecord::State::kJoining;
  boot.run([](PeerDisks& m) {
    EXPECT_EQ(m.waits_for(), "node 2");
    m.recorded_by(NodeId(2));
    EXPECT_TRUE(m.admitted());
  });
}

TEST(PeerDisks, WhatAnotherNodeKnowsOfDisksHoldsAfterAPowerCut) {
  Boot first(cluster(3));
  first.run([](PeerDisks& m) {
    ASSERT_TRUE(admit(m, peer(2, 0xaa)).ok());
    KnownDisks theirs;
    theirs.retired[NodeId(2)] = {{0xaa, 1}};
    theirs.present[NodeId(3)] = {0xcc, 1, 0x11};
    ASSERT_TRUE(m.learn(theirs).ok());
    EXPECT_FALSE(m.current(peer(2, 0xaa)));
  });
  Boot(cluster(3), after_power_cut(first)).run([](PeerDisks& m) {
    expect_outdated_disk(m.admit(peer(2, 0xaa)));
    EXPECT_TRUE(admit(m, peer(3, 0xdd)).is(Code::kRefused));
    EXPECT_TRUE(admit(m, peer(3, 0xcc)).ok());
  });
}

TEST(PeerDisks, FirstDiskIsRecordedAndAnyOtherRefused) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    EXPECT_TRUE(admit(m, peer(2, 0xaa)).ok());
    EXPECT_TRUE(admit(m, peer(2, 0xaa)).ok());
    EXPECT_TRUE(admit(m, peer(3, 0xaa)).ok()) << "incarnations are a node's own";
    const Status wiped = admit(m, peer(2, 0xbb));
    EXPECT_TRUE(wiped.is(Code::kRefused));
    EXPECT_NE(
        wiped.message().find("node 1 knows node 2 by another disk (incarnation 00000000000000aa, "
                             "not 00000000000000bb)"),
        std::string::npos)
        << wiped.message();
  });
  EXPECT_EQ(boot.superblock->get().peers.at(NodeId(2)).incarnation, 0xaau);
  // It was on the platter when admit() returned: a power cut does not forget it.
  Boot again(cluster(3), boot.machine.disk().crash([](size_t) { return size_t{0}; }));
  again.run([](PeerDisks& m) {
    EXPECT_TRUE(admit(m, peer(2, 0xbb)).is(Code::kRefused));
    EXPECT_TRUE(admit(m, peer(2, 0xaa)).ok());
  });
}

TEST(PeerDisks, TakesPartWhenAllOthersHaveItOnRecord) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    EXPECT_FALSE(m.admitted());
    m.admit_if_complete();
    EXPECT_FALSE(m.admitted());
    m.recorded_by(NodeId(2));
    m.recorded_by(NodeId(2));
    EXPECT_FALSE(m.admitted()) << "one node twice is one node";
    EXPECT_EQ(boot.admitted, 0);
    m.recorded_by(NodeId(3));
    EXPECT_TRUE(m.admitted());
    EXPECT_EQ(boot.admitted, 1);
    m.recorded_by(NodeId(3));
    EXPECT_EQ(boot.admitted, 1) << "told once";
  });
  Boot again(cluster(3), boot.machine.disk().crash([](size_t) { return size_t{0}; }));
  again.run([](PeerDisks& m) { EXPECT_TRUE(m.admitted()) << "once and for all"; });
}

TEST(PeerDisks, RecordsOfAnEarlierLifeMustBeHeardAgainWhileNotAdmitted) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) { m.recorded_by(NodeId(2)); });
  Boot again(cluster(3), boot.machine.disk().image());
  again.run([](PeerDisks& m) {
    m.recorded_by(NodeId(3));
    EXPECT_FALSE(m.admitted());
    m.recorded_by(NodeId(2));
    EXPECT_TRUE(m.admitted());
  });
}

TEST(PeerDisks, StrangersRecordsDoNotCount) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    m.recorded_by(NodeId(2));
    m.recorded_by(NodeId(7));
    m.recorded_by(NodeId(1));
    EXPECT_FALSE(m.admitted());
  });
}

TEST(PeerDisks, SingleNodeAdmitsItself) {
  Boot boot(single());
  boot.run([&](PeerDisks& m) {
    m.admit_if_complete();
    EXPECT_TRUE(m.admitted());
    EXPECT_EQ(boot.admitted, 1);
  });
}

TEST(PeerDisks, FreshDiskThatMostOthersRefuseMustStop) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    m.refused_by(NodeId(3), Status(Code::kRefused, "cluster.secret differs"), false);
    m.refused_by(NodeId(3), Status(Code::kRefused, "cluster.secret differs"), false);
    EXPECT_TRUE(boot.refused.empty()) << "it may be node 3 that is wrong";
    EXPECT_EQ(m.waits_for(), "nodes 2, 3; cluster.secret differs");
    m.refused_by(NodeId(2), Status(Code::kRefused, "node 2 knows node 1 by another disk"), false);
  });
  ASSERT_EQ(boot.refused.size(), 1u);
  EXPECT_EQ(boot.refused[0].message(),
            "node 2 refuses this node: node 2 knows node 1 by another disk");
}

TEST(PeerDisks, RefusalsOfFreshDisksStopNoNode) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    const auto both_refuse = [&](rpc::Standing::Disk disk) {
      for (rpc::PeerIdentity other : {peer(2, 0xaa), peer(3, 0xbb)}) {
        other.standing.disk = disk;
        EXPECT_TRUE(admit(m, other).ok());
        m.refused_by(other.node, Status(Code::kRefused, "another disk"), false);
      }
    };
    both_refuse(rpc::Standing::Disk::kFresh);
    EXPECT_TRUE(boot.refused.empty());
    EXPECT_EQ(m.waits_for(), "nodes 2, 3; another disk; another disk");
    both_refuse(rpc::Standing::Disk::kMember);
    EXPECT_EQ(boot.refused.size(), 1U);
  });
}

TEST(PeerDisks, RefusalByARegistryStopsAFreshDiskOnlyIfItLasts) {
  Boot boot(cluster(2));
  boot.run([&](PeerDisks& m) {
    rpc::PeerIdentity member = peer(2, 0xaa);
    member.standing = {rpc::Standing::Disk::kMember, /*registry=*/7};
    ASSERT_TRUE(admit(m, member).ok());
    const auto refuse_after = [&](Duration pause) {
      ASSERT_TRUE(boot.machine.sleep_for(pause).ok());
      m.refused_by(member.node, Status(Code::kRefused, "another disk"), false);
    };
    refuse_after(0s);
    refuse_after(1min);  // it was down meanwhile, and so has learnt nothing
    refuse_after(2s);
    EXPECT_TRUE(boot.refused.empty());
    refuse_after(2s);
    EXPECT_EQ(boot.refused.size(), 1U);
  });
}

TEST(PeerDisks, MemberThatIsRefusedGoesOn) {
  Boot boot(cluster(2));
  boot.run([](PeerDisks& m) {
    m.recorded_by(NodeId(2));
    ASSERT_TRUE(m.admitted());
    m.refused_by(NodeId(2), Status(Code::kRefused, "node 2's own disk was swapped"), false);
  });
  EXPECT_TRUE(boot.refused.empty());
}

TEST(PeerDisks, MemberWhoseDiskIsProvenOutdatedMustStop) {
  Boot boot(cluster(2));
  boot.run([](PeerDisks& m) {
    m.recorded_by(NodeId(2));
    ASSERT_TRUE(m.admitted());
    m.refused_by(NodeId(2), Status(Code::kRefused, "node 2 has seen a later start"), true);
  });
  ASSERT_EQ(boot.refused.size(), 1u) << "one witness is enough";
  EXPECT_EQ(boot.refused[0].message(), "node 2 refuses this node: node 2 has seen a later start");
  // Nor does it ever start again.
  Boot again(cluster(2), after_power_cut(boot));
  again.machine.run([&] {
    const auto found = node::inspect_disk(again.machine, again.config);
    EXPECT_TRUE(found.is(Code::kFailedPrecondition));
    EXPECT_NE(found.status().message().find(
                  "is outdated and must not be used any more. When it was last started, node 2 "
                  "refuses this node: node 2 has seen a later start"),
              std::string::npos)
        << found.status().message();
  });
}

TEST(PeerDisks, LaterStartsAreRecordedBeforeTheyCount) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    EXPECT_FALSE(m.current(life(4, 0x41, 100)));
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
    EXPECT_TRUE(m.current(life(4, 0x41, 100)));
    EXPECT_TRUE(admit(m, life(4, 0x41, 90)).ok()) << "its other lane began earlier";
    EXPECT_TRUE(admit(m, life(7, 0x71, 100)).ok()) << "starts that met nobody are no matter";
    EXPECT_TRUE(m.current(life(7, 0x71, 0)));
    EXPECT_FALSE(m.current(life(4, 0x41, 100))) << "what it still says is dropped";
    EXPECT_FALSE(m.current(life(7, 0x72, 100)));
  });
  Boot again(cluster(3), after_power_cut(boot));
  again.run([](PeerDisks& m) {
    expect_outdated(m.admit(life(4, 0x41, 100)),
                    "a later start of node 2 on this disk (boot 7, now 4)");
    EXPECT_TRUE(admit(m, life(7, 0x71, 100)).ok());
    EXPECT_TRUE(m.current(life(7, 0x71, 0)));
  });
}

TEST(PeerDisks, EarlierBootIsRefused) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
    expect_outdated(m.admit(life(3, 0x31, 200)),
                    "node 1 has seen a later start of node 2 on this disk (boot 4, now 3)");
    EXPECT_TRUE(m.current(life(4, 0x41, 100))) << "the true one goes on";
  });
}

TEST(PeerDisks, SecondRunOfABootIsRefused) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
    expect_outdated(m.admit(life(4, 0x42, 200)),
                    "node 1 has seen boot 4 of node 2 by another process");
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
  });
  Boot again(cluster(3), after_power_cut(boot));
  again.run([](PeerDisks& m) {
    expect_outdated(m.admit(life(4, 0x42, 200)), "by another process");
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
  });
}

// It was refused, and started again until its boot counter was beyond what we know.
TEST(PeerDisks, LivesThatWentApartBeforeAreRefused) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    EXPECT_TRUE(admit(m, life_after({0x31, 0x21}, 4, 0x41, 100)).ok());
    for (const auto& forked : {life_after({0x42, 0x31, 0x21}, 5, 0x51, 200),
                               life_after({0x61, 0x51, 0x42, 0x31, 0x21}, 7, 0x71, 200)}) {
      expect_outdated(m.admit(forked),
                      "node 1 has seen boot 4 of node 2 by another process (run "
                      "0000000000000041, not 0000000000000042)");
    }
    EXPECT_TRUE(admit(m, life_after({0x61, 0x51, 0x41, 0x31}, 7, 0x71, 100)).ok());
    EXPECT_TRUE(admit(m, life_after({0x91}, 10, 0xa1, 100)).ok()) << "no more is remembered";
  });
}

TEST(PeerDisks, DiskThatIsLessFarIsRefused) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    EXPECT_TRUE(admit(m, life(4, 0x41, 100, 10)).ok());
    expect_outdated(m.admit(life(5, 0x51, 99, 10)),
                    "(log up to record 100, now 99; votes 10, now 10)");
    expect_outdated(m.admit(life(5, 0x51, 100, 9)), "votes 10, now 9");
    EXPECT_TRUE(admit(m, life(5, 0x51, 100, 10)).ok()) << "no further is not back";
    EXPECT_TRUE(admit(m, life(6, 0x61, 150, 11)).ok());
    expect_outdated(m.admit(life(7, 0x71, 149, 11)), "log up to record 150, now 149");
    // It has been let in elsewhere, and goes on from there.
    rpc::PeerIdentity grown = life(7, 0x71, 149, 11);
    grown.disk = {200, 20};
    expect_outdated(m.admit(grown), "log up to record 150, now 149");
  });
}

TEST(PeerDisks, WhatAPeerSaysOfItsDiskCounts) {
  Boot boot(cluster(3));
  boot.run([](PeerDisks& m) {
    m.advanced(NodeId(2), {5, 5});  // before we know it at all
    EXPECT_TRUE(admit(m, life(4, 0x41, 100, 10)).ok());
    m.advanced(NodeId(2), {300, 12});
    m.advanced(NodeId(2), {200, 11});  // late
    expect_outdated(m.admit(life(5, 0x51, 299, 12)), "log up to record 300, now 299");
  });
  // The refusal rests on it, so it was written first.
  EXPECT_EQ(boot.superblock->get().peers.at(NodeId(2)), (wal::LastSeen{0xaa, 4, 0x41, 300, 12}));
  Boot again(cluster(3), after_power_cut(boot));
  again.run([](PeerDisks& m) {
    expect_outdated(m.admit(life(5, 0x51, 299, 12)), "log up to record 300, now 299");
    EXPECT_TRUE(admit(m, life(5, 0x51, 300, 12)).ok());
  });
}

TEST(PeerDisks, PositionsAreWrittenRarely) {
  Cancellation stop;  // the fiber that looks at it ends after the body
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    const auto recorded = [&] { return boot.superblock->get().peers.at(NodeId(2)).lsn; };
    boot.machine.spawn("records", [&] { m.keep_records(stop); });
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
    m.advanced(NodeId(2), {200, 0});
    ASSERT_TRUE(boot.machine.sleep_for(30s).ok());
    EXPECT_EQ(recorded(), 100u) << "not for that alone";
    EXPECT_TRUE(admit(m, peer(3, 0xcc)).ok());
    EXPECT_EQ(recorded(), 200u) << "along with a change that matters";
    m.advanced(NodeId(2), {300, 0});
    ASSERT_TRUE(boot.machine.sleep_for(31s).ok());
    EXPECT_EQ(recorded(), 300u) << "once a minute in any case";
    ASSERT_TRUE(boot.machine.sleep_for(10s).ok());
    m.advanced(NodeId(2), {400, 0});
    m.parted(NodeId(2));
    ASSERT_TRUE(boot.machine.sleep_for(1s).ok());
    EXPECT_EQ(recorded(), 400u) << "before its disk can be put back";
    m.advanced(NodeId(2), {500, 0});
    m.parted(NodeId(2));
    ASSERT_TRUE(boot.machine.sleep_for(5s).ok());
    EXPECT_EQ(recorded(), 500u) << "also when that comes twice in a moment";
    m.advanced(NodeId(2), {600, 0});
    EXPECT_TRUE(m.write_records().ok());
    EXPECT_EQ(recorded(), 600u) << "at a stop";
    stop.cancel();
  });
}

TEST(PeerDisks, StartsAskAllOthersButNotForEver) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    Cancellation stop;
    const Instant began = boot.machine.clock().now();
    m.recorded_by(NodeId(2));
    m.await_recorded(700ms, stop);
    EXPECT_EQ(boot.machine.clock().now() - began, 700ms) << "node 3 is down";
    boot.machine.spawn("late", [&] {
      EXPECT_TRUE(boot.machine.sleep_for(100ms).ok());
      m.recorded_by(NodeId(3));
    });
    m.await_recorded(700ms, stop);
    EXPECT_EQ(boot.machine.clock().now() - began, 800ms);
  });
}

TEST(PeerDisks, RetiredDiskIsRefusedForGoodAndTheNextOneTaken) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    EXPECT_TRUE(admit(m, life(4, 0x41, 100)).ok());
    EXPECT_TRUE(m.current(life(4, 0x41, 100)));
    EXPECT_TRUE(m.retire(NodeId(2), {0xaa}).is(Code::kFailedPrecondition)) << "it runs";
    EXPECT_TRUE(m.current(life(4, 0x41, 100))) << "and goes on";
    ASSERT_TRUE(boot.machine.sleep_for(10s).ok());
    EXPECT_TRUE(m.retire(NodeId(2), {0xaa}).ok());
    EXPECT_TRUE(m.retire(NodeId(2), {0xaa}).ok()) << "once more";
    EXPECT_FALSE(m.current(life(4, 0x41, 100)));
    expect_outdated_disk(m.admit(life(5, 0x51, 100)));
    EXPECT_TRUE(admit(m, peer(2, 0xbb)).ok());
    EXPECT_TRUE(admit(m, peer(2, 0xcc)).is(Code::kRefused)) << "one disk, not any";
  });
  EXPECT_EQ(boot.superblock->get().retired,
            (std::map<NodeId, std::vector<wal::Retired>>{{NodeId(2), {{0xaa, 4}}}}));
  Boot again(cluster(3), after_power_cut(boot));
  again.run([&again](PeerDisks& m) {
    EXPECT_TRUE(again.superblock->get().others_lack) << "this may be the last copy";
    expect_outdated_disk(m.admit(life(5, 0x51, 100)));
    EXPECT_TRUE(admit(m, peer(2, 0xbb)).ok());
    EXPECT_EQ(m.retired(NodeId(2)).size(), 1u);
    EXPECT_TRUE(m.retired(NodeId(3)).empty());
  });
}

TEST(PeerDisks, WhoeverIsToldThatAllHaveRecordedItDecidesWhenItJoins) {
  int told = 0;
  Boot boot(cluster(3));
  boot.recorded = [&] { ++told; };
  boot.run([&](PeerDisks& m) {
    EXPECT_EQ(m.waits_for(), "nodes 2, 3");
    m.recorded_by(NodeId(2));
    EXPECT_EQ(m.waits_for(), "node 3");
    m.recorded_by(NodeId(3));
    m.recorded_by(NodeId(3));
    EXPECT_EQ(told, 1);
    EXPECT_FALSE(m.admitted());
    m.join();
    EXPECT_TRUE(m.admitted());
  });
  EXPECT_EQ(boot.admitted, 1);
}

TEST(PeerDisks, AFreshDiskThatHasMetARetiredMachineStillAcceptsOneWithARegistry) {
  Boot(cluster(3)).run([](PeerDisks& m) {
    EXPECT_TRUE(admit(m, peer(2, 0xaa)).ok());
    rpc::PeerIdentity successor = peer(2, 0xbb);
    EXPECT_TRUE(admit(m, successor).is(Code::kRefused));
    successor.standing = {rpc::Standing::Disk::kMember, 7};
    EXPECT_TRUE(admit(m, successor).ok());
    m.recorded_by(NodeId(2));
    m.recorded_by(NodeId(3));
    EXPECT_FALSE(m.admitted());
  });
}

TEST(PeerDisks, ConcurrentFirstMeetingsRecordOneDisk) {
  Boot boot(cluster(3));
  boot.run([&](PeerDisks& m) {
    WaitGroup both(boot.machine.scheduler(), boot.machine.clock());
    std::vector<Status> told(2);
    both.add(2);
    for (size_t i = 0; i < 2; ++i) {
      boot.machine.spawn("admit", [&, i] {
        told[i] = admit(m, peer(2, 0xa0 + i));
        both.done();
      });
    }
    (void)both.wait();
    EXPECT_TRUE(told[0].ok());
    EXPECT_TRUE(told[1].is(Code::kRefused));
    EXPECT_EQ(boot.superblock->get().peers.at(NodeId(2)).incarnation, 0xa0u);
  });
}

}  // namespace
}  // namespace drumlin::membership
