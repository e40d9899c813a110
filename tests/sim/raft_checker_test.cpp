// RaftChecker: each promise broken by hand, and kept by hand.
#include <gtest/gtest.h>

#include "sim/check/raft_checker.h"

namespace drumlin::sim {
namespace {

const GroupId kWatched(0);
const NodeId kA(1), kB(2), kC(3);

class RaftCheckerTest : public ::testing::Test {
 protected:
  static raft::Entry entry(uint64_t term, uint64_t index) {
    return {Term(term), LogIndex(index), raft::EntryKind::kCommand, Blob("x")};
  }
  static raft::Message message(raft::MessageType type, NodeId from, NodeId to, uint64_t term,
                               uint64_t index = 0) {
    raft::Message m;
    m.type = type;
    m.from = from;
    m.to = to;
    m.term = Term(term);
    m.index = LogIndex(index);
    return m;
  }
  // The entry is in the node's log and, if said so, on its disk.
  void append(NodeId node, uint64_t term, uint64_t index, bool durable) {
    const raft::Entry e = entry(term, index);
    checker.appended(node, kWatched, {&e, 1});
    if (durable) checker.durable(node, kWatched, LogIndex(index), Term(term));
  }
  void commit(NodeId node, uint64_t term, uint64_t index, Term leading = {}) {
    checker.committed(node, kWatched, LogIndex(index), Term(term), leading);
  }
  void elect(NodeId node, uint64_t term) {
    for (const NodeId voter : {node, node == kA ? kB : kA})
      checker.voted(voter, kWatched, Term(term), node);
    checker.became_leader(node, kWatched, Term(term), LogIndex(0));
  }
  std::string verdict() const { return verdict_.violated() ? verdict_.checker() : "fine"; }

  Verdict verdict_;
  bool on_platter = true;
  RaftChecker checker{verdict_, {{kWatched, {kA, kB, kC}}}, [this](NodeId, GroupId, LogIndex) {
                        return on_platter;
                      }};
};

TEST_F(RaftCheckerTest, AnOrdinaryLifeIsFine) {
  checker.voted(kA, kWatched, Term(1), kA);
  checker.voted(kB, kWatched, Term(1), kA);
  checker.sending(kB, kWatched, message(raft::MessageType::kVoteReply, kB, kA, 1));
  checker.became_leader(kA, kWatched, Term(1), LogIndex(0));
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  checker.sending(kB, kWatched, message(raft::MessageType::kAppendReply, kB, kA, 1, 1));
  commit(kA, 1, 1);
  checker.applied(kA, kWatched, LogIndex(1), Term(1), "x", "ok");
  checker.applied(kB, kWatched, LogIndex(1), Term(1), "x", "ok");
  EXPECT_EQ(verdict(), "fine");
  EXPECT_EQ(checker.committed(kWatched), LogIndex(1));
  for (const char* name :
       {"vote", "gate", "election", "completeness", "durability", "commit", "apply"}) {
    EXPECT_TRUE(verdict_.evaluations().contains(name)) << name;
  }
}

TEST_F(RaftCheckerTest, TwoLeadersOfATerm) {
  elect(kA, 2);
  EXPECT_EQ(verdict(), "fine");
  checker.became_leader(kB, kWatched, Term(2), LogIndex(0));
  EXPECT_EQ(verdict(), "election");
}

// It was acknowledged before the disk was another one; the leader hears of that when it hears of it.
TEST_F(RaftCheckerTest, WhatADiskHadBeforeItWentBackCounts) {
  elect(kA, 1);
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  checker.swapped(kB);
  checker.recovered(kB, kWatched, raft::HardState{}, raft::Log(1000), {});
  commit(kA, 1, 1);
  EXPECT_EQ(verdict(), "fine");
  append(kA, 1, 2, true);
  commit(kA, 1, 2);
  EXPECT_EQ(verdict(), "durability");
}

TEST_F(RaftCheckerTest, ASecondVoteInATerm) {
  checker.voted(kC, kWatched, Term(2), kA);
  checker.voted(kC, kWatched, Term(2), kB);
  EXPECT_EQ(verdict(), "vote");
}

TEST_F(RaftCheckerTest, AVoteGrantedBeforeTheDiskHasIt) {
  checker.sending(kB, kWatched, message(raft::MessageType::kVoteReply, kB, kA, 1));
  EXPECT_EQ(verdict(), "gate");
}

TEST_F(RaftCheckerTest, AnAcknowledgementBeforeTheDiskHasTheEntry) {
  append(kB, 1, 1, false);
  checker.sending(kB, kWatched, message(raft::MessageType::kAppendReply, kB, kA, 1, 1));
  EXPECT_EQ(verdict(), "gate");
}

TEST_F(RaftCheckerTest, AnAppendWhoseEndWasReplacedMakesOnlyItsBeginningDurable) {
  const std::vector<raft::Entry> both{entry(1, 1), entry(1, 2)};
  checker.appended(kB, kWatched, both);
  append(kB, 2, 2, false);
  checker.durable(kB, kWatched, LogIndex(2), Term(1));
  checker.sending(kB, kWatched, message(raft::MessageType::kAppendReply, kB, kA, 2, 1));
  EXPECT_EQ(verdict(), "fine");
  checker.sending(kB, kWatched, message(raft::MessageType::kAppendReply, kB, kA, 2, 2));
  EXPECT_EQ(verdict(), "gate");
}

TEST_F(RaftCheckerTest, AnAcknowledgementOfAnEntryThatWasReplacedOnlyInMemory) {
  append(kB, 1, 1, true);
  append(kB, 2, 1, false);
  checker.sending(kB, kWatched, message(raft::MessageType::kAppendReply, kB, kA, 2, 1));
  EXPECT_EQ(verdict(), "gate");
}

TEST_F(RaftCheckerTest, CalledDurableButNotOnThePlatter) {
  on_platter = false;
  append(kA, 1, 1, true);
  EXPECT_EQ(verdict(), "durability");
}

TEST_F(RaftCheckerTest, CommittedOnAMinorityOfDisks) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, false);
  commit(kA, 1, 1);
  EXPECT_EQ(verdict(), "durability");
}

TEST_F(RaftCheckerTest, TheSameIndexCommittedWithTwoTerms) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  commit(kA, 1, 1);
  append(kC, 2, 1, true);
  commit(kC, 2, 1);
  EXPECT_EQ(verdict(), "commit");
}

TEST_F(RaftCheckerTest, ALeaderThatCountsAnEntryOfAFormerTerm) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  commit(kA, 1, 1, Term(2));
  EXPECT_EQ(verdict(), "commit");
}

TEST_F(RaftCheckerTest, ACommitIndexThatFalls) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  append(kA, 1, 2, true);
  append(kB, 1, 2, true);
  commit(kA, 1, 2);
  commit(kA, 1, 1);
  EXPECT_EQ(verdict(), "commit");
}

TEST_F(RaftCheckerTest, ANewLeaderWithoutACommittedEntry) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  commit(kA, 1, 1);
  elect(kC, 2);
  EXPECT_EQ(verdict(), "completeness");
}

TEST_F(RaftCheckerTest, ALeaderWithoutAMajorityOfVotesOnDisk) {
  checker.voted(kA, kWatched, Term(1), kA);
  checker.became_leader(kA, kWatched, Term(1), LogIndex(0));
  EXPECT_EQ(verdict(), "election");
}

// A candidate of term 1 is paused with its victory unheard; term 2 goes on without it.
TEST_F(RaftCheckerTest, ALateLeaderOfAnEarlierTermNeedNotHaveWhatCameSince) {
  for (const NodeId voter : {kA, kB})
    checker.voted(voter, kWatched, Term(1), kA);
  elect(kB, 2);
  append(kB, 2, 1, true);
  append(kC, 2, 1, true);
  checker.committed(kB, kWatched, LogIndex(1), Term(2), Term(2));
  checker.became_leader(kA, kWatched, Term(1), LogIndex(0));
  EXPECT_EQ(verdict(), "fine");
  checker.voted(kC, kWatched, Term(3), kA);
  checker.voted(kA, kWatched, Term(3), kA);
  checker.became_leader(kA, kWatched, Term(3), LogIndex(0));
  EXPECT_EQ(verdict(), "completeness");
}

TEST_F(RaftCheckerTest, AppliedBeforeTheOwnDiskHasIt) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  append(kC, 1, 1, false);
  commit(kA, 1, 1);
  checker.applied(kC, kWatched, LogIndex(1), Term(1), "x", "ok");
  EXPECT_EQ(verdict(), "apply");
}

TEST_F(RaftCheckerTest, AProposerHearsItsOwnReplyAndNoOther) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  commit(kA, 1, 1);
  checker.applied(kA, kWatched, LogIndex(1), Term(1), "x", "ok");
  checker.acknowledged(kA, kWatched, LogIndex(1), Term(1), "ok");
  EXPECT_EQ(verdict(), "fine");
  checker.acknowledged(kB, kWatched, LogIndex(1), Term(2), "ok");
  EXPECT_EQ(verdict(), "acknowledge");
}

TEST_F(RaftCheckerTest, AReadServedBeforeItsIndexIsApplied) {
  checker.read_served(kA, kWatched, LogIndex(3), LogIndex(3));
  EXPECT_EQ(verdict(), "fine");
  checker.read_served(kA, kWatched, LogIndex(3), LogIndex(2));
  EXPECT_EQ(verdict(), "read");
}

TEST_F(RaftCheckerTest, TwoNodesThatApplyDifferently) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  commit(kA, 1, 1);
  checker.applied(kA, kWatched, LogIndex(1), Term(1), "x", "ok");
  checker.applied(kB, kWatched, LogIndex(1), Term(1), "x", "refused");
  EXPECT_EQ(verdict(), "apply");
}

TEST_F(RaftCheckerTest, AppliedWithoutCommit) {
  checker.applied(kA, kWatched, LogIndex(1), Term(1), "x", "ok");
  EXPECT_EQ(verdict(), "apply");
}

TEST_F(RaftCheckerTest, ADiskThatComesBackWithoutWhatItHeld) {
  append(kA, 1, 1, true);
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), {});
  EXPECT_EQ(verdict(), "recovery");
}

constexpr raft::Damage kLost{1, raft::LossKind::kCertain, {}, {}};

TEST_F(RaftCheckerTest, ADamagedDiskMayComeBackWithoutIfTheNodeKnows) {
  append(kA, 1, 1, true);
  checker.damaged(kA);
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), kLost);
  EXPECT_EQ(verdict(), "fine");
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), {});
  EXPECT_EQ(verdict(), "fine") << "it was not there before either";
}

TEST_F(RaftCheckerTest, NoLeaderIsOwedIfMostVotersHaveCertainlyLostEntries) {
  const raft::HardState state{Term(1), NodeId()};
  raft::Log longest(1000);
  append(kA, 1, 1, true);
  ASSERT_TRUE(longest.restore(entry(1, 1)).ok());
  checker.damaged(kA);
  checker.recovered(kA, kWatched, state, longest, kLost);
  EXPECT_FALSE(checker.witnesses_lost()) << "the others are whole";
  checker.recovered(kB, kWatched, state, raft::Log(1000),
                    raft::Damage{1, raft::LossKind::kPossible, {}, {}});
  EXPECT_FALSE(checker.witnesses_lost()) << "a full election passes over a torn tail";
  checker.recovered(kB, kWatched, state, raft::Log(1000), kLost);
  EXPECT_TRUE(checker.witnesses_lost());
}

TEST_F(RaftCheckerTest, ADamagedDiskOfWhichTheNodeKnowsNothing) {
  append(kA, 1, 1, true);
  checker.damaged(kA);
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), {});
  EXPECT_EQ(verdict(), "recovery");
}

TEST_F(RaftCheckerTest, ANodeThatCallsADiskDamagedThatWasNot) {
  append(kA, 1, 1, true);
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), kLost);
  EXPECT_EQ(verdict(), "recovery");
}

TEST_F(RaftCheckerTest, OnlyADamagedDiskMayBeReportedAsDamaged) {
  checker.damaged(kA);
  checker.claims_damage(kA, "lost entries");
  EXPECT_EQ(verdict(), "fine");
  checker.claims_damage(kB, "lost entries");
  EXPECT_EQ(verdict(), "damage");
}

TEST_F(RaftCheckerTest, HealedWithoutACommittedEntry) {
  append(kA, 1, 1, true);
  append(kB, 1, 1, true);
  checker.committed(kA, kWatched, LogIndex(1), Term(1), Term(1));
  checker.damaged(kA);
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), kLost);
  checker.healed(kA, kWatched);
  EXPECT_EQ(verdict(), "heal");
}

TEST_F(RaftCheckerTest, ADiskThatForgetsItsVote) {
  checker.voted(kA, kWatched, Term(3), kB);
  checker.recovered(kA, kWatched, raft::HardState{Term(2), NodeId()}, raft::Log(1000), {});
  EXPECT_EQ(verdict(), "recovery");
}

// The node died right after it had stored a snapshot.
TEST_F(RaftCheckerTest, ASnapshotReplacesOnlyEntriesThatConflictWithIt) {
  for (const NodeId node : {kB, kC})
    append(node, 2, 1, true);
  commit(kB, 2, 1);
  append(kA, 1, 1, true);
  append(kA, 1, 2, true);
  append(kC, 2, 2, true);
  raft::Log after_snapshot(1000);
  after_snapshot.reset(LogIndex(1), Term(2));
  checker.recovered(kA, kWatched, {}, after_snapshot, {});
  EXPECT_EQ(verdict(), "fine");
  checker.recovered(kC, kWatched, {}, after_snapshot, {});
  EXPECT_EQ(verdict(), "recovery") << "its second entry follows the snapshot";
}

TEST_F(RaftCheckerTest, WhatWasNeverDurableMayBeGone) {
  append(kA, 1, 1, false);
  checker.recovered(kA, kWatched, raft::HardState{Term(1), NodeId()}, raft::Log(1000), {});
  EXPECT_EQ(verdict(), "fine");
}

}  // namespace
}  // namespace drumlin::sim
