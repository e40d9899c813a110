// A member is one disk of a node: no other disk follows, votes or confirms in its place.
#include <gtest/gtest.h>

#include "raft/raft.h"

namespace drumlin::raft {
namespace {

constexpr NodeId kFirstNode(1);
constexpr NodeId kSecondNode(2);
constexpr DiskId kNamedDisk(7);
constexpr DiskId kOtherDisk(9);

// Nodes 1 and 2 vote, the second with kNamedDisk.
Membership pair_of_disks() {
  return {{kFirstNode, kSecondNode}, {}, {}, {{kSecondNode, kNamedDisk}}};
}

Raft replica_on_disk(NodeId self, DiskId disk) {
  Raft::Config config;
  config.self = self;
  config.voters = {kFirstNode};
  config.disk = disk;
  Log log(SIZE_MAX);
  log.append({Term(1), LogIndex(1), EntryKind::kMembership, Blob(pair_of_disks().encode())});
  return {std::move(config), {Term(1), {}}, std::move(log), LogIndex(1)};
}

// Completes its writes, and returns its messages.
std::vector<Message> said_by(Raft& core) {
  std::vector<Message> out;
  while (core.has_output()) {
    Output output = core.take_output();
    if (output.hard_state) core.hard_state_persisted(*output.hard_state);
    for (const Output::Append& append : output.appends)
      core.log_persisted(append.id);
    std::ranges::move(output.messages, std::back_inserter(out));
  }
  return out;
}

void let_talk(Raft& one, Raft& other) {
  while (one.has_output() || other.has_output()) {
    for (Message& message : said_by(one))
      other.step(std::move(message));
    for (Message& message : said_by(other))
      one.step(std::move(message));
  }
}

bool is_elected_by(Raft& candidate, Raft& voter) {
  for (int tick = 0; tick < 500 && candidate.role() != Role::kLeader; ++tick) {
    candidate.tick();
    let_talk(candidate, voter);
  }
  return candidate.role() == Role::kLeader;
}

class RaftDisks : public ::testing::Test {
 protected:
  Raft first_ = replica_on_disk(kFirstNode, DiskId());
  Raft named_ = replica_on_disk(kSecondNode, kNamedDisk);
  Raft other_ = replica_on_disk(kSecondNode, kOtherDisk);
};

TEST_F(RaftDisks, MembersKeepTheirDisksThroughEncodingAndChanges) {
  const Membership members = pair_of_disks();
  EXPECT_EQ(Membership::decode(members.encode()).value(), members);
  EXPECT_EQ(members.entering({kFirstNode}).leaving().disk_of(kSecondNode), kNamedDisk);
  EXPECT_EQ(to_string(members), "voters 1 2/7");
  EXPECT_TRUE(members.has_other_disk(kSecondNode, DiskId()));
  EXPECT_FALSE(members.has_other_disk(NodeId(3), kOtherDisk));

  // Earlier releases must be able to read the members as long as all disks are 0.
  Membership plain = members;
  plain.set_disk(kSecondNode, DiskId());
  EXPECT_EQ(plain.encode().front(), 1);
  std::string zeros = members.encode();
  std::fill(zeros.end() - sizeof(uint64_t), zeros.end(), '\0');
  EXPECT_FALSE(Membership::decode(zeros).ok());
}

TEST_F(RaftDisks, OnlyTheNamedDiskVotes) {
  EXPECT_FALSE(is_elected_by(first_, other_));
  EXPECT_TRUE(is_elected_by(first_, named_));
}

TEST_F(RaftDisks, OnlyTheNamedDiskCampaigns) {
  EXPECT_FALSE(other_.is_member());
  EXPECT_FALSE(is_elected_by(other_, first_));
  EXPECT_TRUE(named_.is_voter());
  EXPECT_TRUE(is_elected_by(named_, first_));
}

TEST_F(RaftDisks, OnlyTheNamedDiskFollows) {
  ASSERT_TRUE(is_elected_by(first_, named_));
  ASSERT_TRUE(first_.propose(Blob()).ok());
  const std::vector<Message> appends = said_by(first_);
  ASSERT_FALSE(appends.empty());
  for (const Message& append : appends)
    other_.step(append);
  EXPECT_FALSE(other_.has_output());
  EXPECT_EQ(other_.leader(), NodeId());
}

TEST_F(RaftDisks, AnswersOfAnotherDiskCommitAndConfirmNothing) {
  ASSERT_TRUE(is_elected_by(first_, named_));
  const LogIndex proposed = first_.propose(Blob()).value().index;
  ASSERT_TRUE(first_.read_index(1).ok());
  for (Message& message : said_by(first_))
    named_.step(std::move(message));
  const std::vector<Message> answers = said_by(named_);
  for (Message answer : answers) {
    answer.from_disk = kOtherDisk;
    first_.step(std::move(answer));
  }
  EXPECT_LT(first_.commit(), proposed);
  EXPECT_TRUE(first_.take_output().reads_ready.empty());
  for (const Message& answer : answers)
    first_.step(answer);
  EXPECT_EQ(first_.commit(), proposed);
  EXPECT_EQ(first_.take_output().reads_ready.size(), 1U);
}

TEST_F(RaftDisks, AReplicaThatLacksTheDataOfAnEntryCommitsItButIsNoCompleteCopy) {
  ASSERT_TRUE(is_elected_by(first_, named_));
  const auto let_time_pass = [&] {
    for (int tick = 0; tick < 200; ++tick) {
      first_.tick();
      let_talk(first_, named_);
    }
  };
  const LogIndex proposed = first_.propose(Blob()).value().index;
  named_.set_lacks_from(proposed);
  let_time_pass();
  EXPECT_EQ(first_.commit(), proposed);
  EXPECT_FALSE(first_.is_complete(kSecondNode));
  EXPECT_EQ(first_.copies(), 1U);

  named_.set_lacks_from(proposed + 1);  // of an entry that is not committed
  let_time_pass();
  EXPECT_TRUE(first_.is_complete(kSecondNode));
  EXPECT_EQ(first_.copies(), 2U);

  first_.set_lacks_from(proposed);
  EXPECT_EQ(first_.copies(), 1U);
}

TEST_F(RaftDisks, OnlyTheNamedDiskConfirmsItsOwnRead) {
  ASSERT_TRUE(is_elected_by(first_, named_));
  EXPECT_EQ(first_.read_index_with(kSecondNode, first_.term(), kNamedDisk), first_.commit());
  EXPECT_FALSE(first_.read_index_with(kSecondNode, first_.term(), kOtherDisk));
}

TEST_F(RaftDisks, ASnapshotForAnotherDiskAcknowledgesNothing) {
  ASSERT_TRUE(is_elected_by(first_, named_));
  const LogIndex proposed = first_.propose(Blob()).value().index;
  said_by(first_);
  first_.snapshot_sent({kSecondNode, first_.term(), kOtherDisk}, proposed);
  EXPECT_LT(first_.commit(), proposed);
  first_.snapshot_sent({kSecondNode, first_.term(), kNamedDisk}, proposed);
  EXPECT_EQ(first_.commit(), proposed);
}

TEST_F(RaftDisks, ANodeGetsItsNextDiskOnlyAfterTheRemovalOfTheFormer) {
  ASSERT_TRUE(is_elected_by(first_, named_));
  EXPECT_TRUE(first_.add_learner(kSecondNode, kOtherDisk).is(Code::kFailedPrecondition));
  ASSERT_TRUE(first_.change_voters({kFirstNode}).ok());
  let_talk(first_, named_);
  ASSERT_TRUE(first_.remove_learner(kSecondNode).ok());
  EXPECT_TRUE(first_.members().disks.empty());
  let_talk(first_, named_);
  ASSERT_TRUE(first_.add_learner(kSecondNode, kOtherDisk).ok());
  EXPECT_EQ(first_.progress().at(kSecondNode).match, LogIndex());
  let_talk(first_, other_);
  EXPECT_EQ(other_.log_end(), first_.log_end());
  EXPECT_TRUE(other_.is_member());
}

// A letter for each voter: yes, no, silent (-), retired, or a grant with a possible or certain
// loss.
Tally tally_with_retired(std::string_view answers) {
  Membership members;
  Votes votes;
  for (const char answer : answers) {
    const NodeId id(members.voters.size() + 1);
    members.voters.insert(id);
    Votes::Vote vote{answer != 'n'};
    if (answer == 'p') vote.doubt = LossKind::kPossible;
    if (answer == 'c') vote.doubt = LossKind::kCertain;
    if (answer == 'r') votes.record_retired(id);
    if (answer != '-') votes.record(id, vote);  // also a retired disk may still grant
  }
  return votes.tally(members);
}

TEST_F(RaftDisks, AFullElectionAlsoPassesOverARetiredVoterOfTheOutgoingHalf) {
  const NodeId retired(3);
  const Membership joint{{kFirstNode, kSecondNode}, {kFirstNode, kSecondNode, retired}, {}};
  const auto with_torn_tail = [&](NodeId self) {
    Raft::Config config;
    config.self = self;
    config.voters = {kFirstNode};
    config.is_retired = [retired](NodeId node, DiskId /*disk*/) { return node == retired; };
    Log log(SIZE_MAX);
    log.append({Term(1), LogIndex(1), EntryKind::kMembership, Blob(joint.encode())});
    return Raft(std::move(config), {Term(1), {}}, std::move(log), LogIndex(1),
                {1, LossKind::kPossible, {}, {}});
  };
  Raft one = with_torn_tail(kFirstNode);
  Raft two = with_torn_tail(kSecondNode);
  for (int tick = 0; tick < 500 && one.role() != Role::kLeader; ++tick) {
    one.tick();
    while (one.has_output() || two.has_output()) {
      for (Message& message : said_by(one)) {
        if (message.to != retired) two.step(std::move(message));
      }
      for (Message& message : said_by(two))
        one.step(std::move(message));
    }
  }
  EXPECT_EQ(one.role(), Role::kLeader);
}

TEST_F(RaftDisks, AFormerLeaderDoesNotMeetTheBoundOfALaterTerm) {
  Raft::Config config;
  config.self = kSecondNode;
  config.voters = {kFirstNode, kSecondNode, NodeId(3)};
  Raft damaged(std::move(config), {Term(2), {}}, Log(SIZE_MAX), LogIndex(),
               {1, LossKind::kCertain, {}, {}});
  Message request;
  request.type = MessageType::kVote;
  request.from = kFirstNode;
  request.to = kSecondNode;
  request.index = LogIndex(5);
  request.has_whole_term = true;
  for (const uint64_t led : {1U, 2U}) {
    request.term = Term(2 + led);
    request.log_term = Term(led);
    damaged.step(request);
    const std::vector<Message> said = said_by(damaged);
    ASSERT_EQ(said.size(), 1U);
    EXPECT_EQ(said[0].mark != 0, led == 1) << "it may have lost entries of term 2";
  }
}

TEST_F(RaftDisks, AFullElectionPassesOverRetiredVotersIfTheOthersAreAMajority) {
  const std::vector<std::pair<const char*, Tally>> ballots = {
      {"yyr", Tally::kWon},       {"y-r", Tally::kPending},     {"ynr", Tally::kLost},
      {"ypr", Tally::kWonInFull}, {"ypyrr", Tally::kWonInFull}, {"yp-rr", Tally::kPending},
      {"yr", Tally::kLost},       {"yrr", Tally::kLost},        {"yyrr", Tally::kLost},
      {"ycr", Tally::kLost},
  };
  for (const auto& [answers, expected] : ballots)
    EXPECT_EQ(tally_with_retired(answers), expected) << answers;
}

}  // namespace
}  // namespace drumlin::raft
