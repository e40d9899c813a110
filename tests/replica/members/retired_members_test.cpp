// The steps by which a leader exchanges a retired disk for the node's next one.
#include <gtest/gtest.h>

#include "replica/members/member_change.h"

namespace drumlin::replica {
namespace {

// "13": nodes 1 and 3.
raft::Nodes numbered_nodes(std::string_view digits) {
  raft::Nodes out;
  for (const char digit : digits)
    out.emplace(static_cast<uint64_t>(digit - '0'));
  return out;
}

TEST(RetiredMembers, AreRemovedBeforeAnythingElse) {
  using enum MemberChange::Step;
  struct Case {
    const char* why;
    const char* voters;
    const char* learners;
    const char* retired;
    const char* with_disk;  // of the target, which is nodes 1 to 3. They are ready
    MemberChange expected;
  };
  const std::vector<Case> cases = {
      {"it loses its vote first", "123", "", "3", "12", {kChangeVoters, {}, numbered_nodes("12")}},
      {"also if the next is there",
       "123",
       "",
       "3",
       "123",
       {kChangeVoters, {}, numbered_nodes("12")}},
      {"several at once", "12345", "", "45", "123", {kChangeVoters, {}, numbered_nodes("123")}},
      {"voters before learners", "124", "3", "34", "12", {kChangeVoters, {}, numbered_nodes("12")}},
      {"then it goes, although bodies are missing",
       "12",
       "3",
       "3",
       "123",
       {kRemoveLearner, NodeId(3)}},
      {"before another node is added", "1", "3", "3", "12", {kRemoveLearner, NodeId(3)}},
      {"the node has no disk yet", "12", "", "", "12", {kWait}},
      {"its next disk learns first", "12", "", "", "123", {kAddLearner, NodeId(3)}},
      {"and then votes", "12", "3", "", "123", {kChangeVoters, {}, numbered_nodes("123")}},
      {"a shard keeps a voter", "1", "", "1", "", {kWait}},
  };
  for (const Case& each : cases) {
    const MoveFacts facts{{numbered_nodes(each.voters), {}, numbered_nodes(each.learners)},
                          {numbered_nodes("123"), {}, {}},
                          /*copies=*/3,
                          /*has_all_bodies=*/false,
                          numbered_nodes(each.with_disk),
                          numbered_nodes(each.with_disk),
                          numbered_nodes(each.retired)};
    EXPECT_EQ(next_member_change(facts), each.expected) << each.why;
  }
}

}  // namespace
}  // namespace drumlin::replica
