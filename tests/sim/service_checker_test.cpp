// ServiceChecker: a healthy majority must serve, and a leader without one must step down.
#include "sim/check/service_checker.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace drumlin::sim {
namespace {

using What = ReplicaEvent::What;
using Type = raft::MessageType;

const GroupId kServed(0);
const NodeId kFirst(1), kSecond(2), kThird(3);

struct ServiceCheckerTest : ::testing::Test {
  void publish(What what, NodeId node, uint64_t term, uint64_t index) {
    replica_events.publish({what, node, kServed, Term(term), LogIndex(index), 0, {}, nullptr});
  }
  void message(What what, Type type, NodeId node, NodeId peer, uint64_t term) {
    raft::Message m;
    m.type = type;
    replica_events.publish({what, node, kServed, Term(term), {}, 0, peer, &m});
  }
  void elect(NodeId node, uint64_t term, uint64_t index) {
    publish(What::kElected, node, term, index);
    publish(What::kAppended, node, term, index);
    publish(What::kApplied, node, term, index);
  }
  void heartbeat(NodeId leader, uint64_t term, Duration after = 1ms) {
    now += after;
    for (const NodeId peer : {kFirst, kSecond, kThird}) {
      if (peer != leader) message(What::kSending, Type::kHeartbeat, leader, peer, term);
    }
  }
  void answer(NodeId peer, NodeId leader, uint64_t term) {
    message(What::kReceived, Type::kHeartbeatReply, leader, peer, term);
  }
  // Node A leads, and `peer` answers it.
  void pass(Duration time, NodeId peer) {
    for (const Instant end = now + time; now < end; now += 100ms) {
      heartbeat(kFirst, 1, 0ms);
      answer(peer, kFirst, 1);
      checker.look();
    }
  }
  void pass(Duration time) {
    for (const Instant end = now + time; now < end; now += 100ms)
      checker.look();
  }
  std::string verdict() const { return verdict_.violated() ? verdict_.checker() : "fine"; }

  Verdict verdict_;
  ReplicaEvents replica_events;
  Health health{3};
  Instant now{1s};
  std::set<NodeId> doubtful;
  RaftChecker raft{verdict_, {{kServed, {kFirst, kSecond, kThird}}}, nullptr};
  ServiceChecker checker{
      verdict_,     replica_events,
      raft,         1,
      health,       now,
      {3s, 3s, 10}, [this](NodeId node, GroupId) { return !doubtful.contains(node); }};
};

TEST_F(ServiceCheckerTest, ALeaderThatIsAnsweredServes) {
  elect(kFirst, 1, 1);
  pass(20s, kSecond);
  EXPECT_EQ(verdict(), "fine");
  EXPECT_GT(verdict_.evaluations().at("stands_still"), 100u);
}

TEST_F(ServiceCheckerTest, AHealthyMajorityMustHaveALeader) {
  health.suffers(kThird, kThird, kNever);
  pass(1900ms);
  EXPECT_EQ(verdict(), "fine");
  pass(1s);
  EXPECT_EQ(verdict(), "stands_still");
  EXPECT_NE(verdict_.what().find("nodes 1 and 2 of 3 voters"), std::string::npos)
      << verdict_.what();
}

TEST_F(ServiceCheckerTest, ALeaderMustHaveAppliedAnEntryOfItsTerm) {
  publish(What::kElected, kFirst, 1, 7);
  publish(What::kApplied, kFirst, 0, 6);
  pass(5s, kSecond);
  EXPECT_EQ(verdict(), "stands_still");
}

TEST_F(ServiceCheckerTest, EntriesMustBeApplied) {
  elect(kFirst, 1, 1);
  pass(10s, kSecond);
  publish(What::kAppended, kFirst, 1, 3);
  pass(2s, kSecond);
  publish(What::kApplied, kFirst, 1, 2);
  pass(2s, kSecond);
  EXPECT_EQ(verdict(), "fine") << "there is progress";
  pass(2s, kSecond);
  EXPECT_EQ(verdict(), "stands_still");
  EXPECT_NE(verdict_.what().find("entries 3 to 3 of leader 1"), std::string::npos)
      << verdict_.what();
}

TEST_F(ServiceCheckerTest, NoServiceIsRequiredWithoutAHealthyMajority) {
  health.suffers(kThird, kThird, kNever);
  health.suffers(kFirst, kSecond, kNever);
  pass(20s);
  EXPECT_EQ(verdict(), "fine");
  EXPECT_FALSE(verdict_.evaluations().contains("stands_still"));
}

TEST_F(ServiceCheckerTest, TheTimeCountsFromTheEndOfTheLastFault) {
  health.suffers(kThird, kThird, kNever);
  for (int i = 0; i < 10; ++i) {
    health.suffers(kFirst, kSecond, now);
    pass(2s);
  }
  EXPECT_EQ(verdict(), "fine");
  pass(2s);
  EXPECT_EQ(verdict(), "stands_still");
}

TEST_F(ServiceCheckerTest, AReplicaThatMayHaveForgottenEntriesDoesNotCount) {
  health.suffers(kThird, kThird, kNever);
  doubtful = {kSecond};
  pass(20s);
  doubtful.clear();
  pass(2s);
  EXPECT_EQ(verdict(), "fine");
  pass(2s);
  EXPECT_EQ(verdict(), "stands_still");
}

TEST_F(ServiceCheckerTest, ALeaderWithoutAnswersStepsDown) {
  elect(kFirst, 1, 1);
  for (int i = 0; i < 30; ++i) {
    heartbeat(kFirst, 1);
    answer(kThird, kFirst, 1);
  }
  for (int i = 0; i < 10; ++i)
    heartbeat(kFirst, 1);
  EXPECT_EQ(verdict(), "fine") << "one of two others is enough";
  heartbeat(kFirst, 1);
  EXPECT_EQ(verdict(), "leads_alone");
}

TEST_F(ServiceCheckerTest, HeartbeatsThatWaitedForTheDriverCountAsOne) {
  elect(kFirst, 1, 1);
  for (int i = 0; i < 8; ++i)
    heartbeat(kFirst, 1, 0ms);
  for (int i = 0; i < 9; ++i)
    heartbeat(kFirst, 1);
  EXPECT_EQ(verdict(), "fine");
  heartbeat(kFirst, 1);
  EXPECT_EQ(verdict(), "leads_alone");
}

TEST_F(ServiceCheckerTest, EachTermAndStartIsCountedSeparately) {
  elect(kFirst, 1, 1);
  for (uint64_t term = 1; term < 5; ++term) {
    for (int i = 0; i < 8; ++i)
      heartbeat(kFirst, term);
  }
  publish(What::kStarted, kFirst, 4, 1);
  for (int i = 0; i < 8; ++i)
    heartbeat(kFirst, 4);
  EXPECT_EQ(verdict(), "fine");
}

}  // namespace
}  // namespace drumlin::sim
