// Peers of releases up to 0.2.0. The simulator has none, so their messages are written by hand.
#include <gtest/gtest.h>

#include "raft/raft.h"

namespace drumlin::raft {
namespace {

class OlderPeers : public testing::Test {
 protected:
  static Raft first_of_three(const Damage& damage) {
    Raft::Config config;
    config.self = NodeId(1);
    config.voters = {NodeId(1), NodeId(2), NodeId(3)};
    config.heartbeat_ticks = 1;
    return {config, {Term(1), NodeId()}, Log(1000), LogIndex(), damage};
  }
  static Message from_second(MessageType type, uint64_t index = 0, uint64_t mark = 0) {
    Message m;
    m.type = type;
    m.from = NodeId(2);
    m.to = NodeId(1);
    m.term = Term(2);
    m.index = LogIndex(index);
    m.mark = mark;
    m.from_older_peer = true;
    return m;
  }
  static uint64_t mark_in_next_heartbeat(Raft& raft) {
    (void)raft.take_output();
    raft.tick();
    return raft.take_output().messages.at(0).mark;
  }
};

TEST_F(OlderPeers, ADamagedFollowerIsHealedOnlyByANewEntry) {
  Raft raft = first_of_three({});
  for (int i = 0; i < 100 && raft.role() == Role::kFollower; ++i)
    raft.tick();
  raft.step(from_second(MessageType::kPreVoteReply));
  raft.hard_state_persisted({Term(2), NodeId(1)});
  raft.step(from_second(MessageType::kVoteReply));
  ASSERT_EQ(raft.role(), Role::kLeader);
  raft.step(from_second(MessageType::kAppendReply, 1));

  raft.step(from_second(MessageType::kHeartbeatReply, 0, 7));
  EXPECT_EQ(raft.progress().at(NodeId(2)).match, LogIndex());
  raft.step(from_second(MessageType::kAppendReply, 1, 7));
  EXPECT_EQ(mark_in_next_heartbeat(raft), 0U);
  raft.step(from_second(MessageType::kAppendReply, 2, 7));
  EXPECT_EQ(mark_in_next_heartbeat(raft), 7U);
}

TEST_F(OlderPeers, ACandidateBelowAKnownEndIsRefusedInsteadOfDoubted) {
  for (const bool older : {false, true}) {
    Raft raft = first_of_three({7, LossKind::kCertain, Term(1), LogIndex(3)});
    Message request = from_second(MessageType::kPreVote);
    request.from_older_peer = older;
    raft.step(request);
    const Message reply = raft.take_output().messages.at(0);
    EXPECT_EQ(reply.reject, older);
    EXPECT_EQ(reply.mark, older ? 0U : 7U);
  }
}

}  // namespace
}  // namespace drumlin::raft
