// The steps of a move, as a table.
#include "replica/members/member_change.h"

#include <gtest/gtest.h>

namespace drumlin::replica {
namespace {

// "124": nodes 1, 2 and 4.
raft::Nodes nodes_in(std::string_view digits) {
  raft::Nodes out;
  for (const char digit : digits)
    out.emplace(static_cast<uint64_t>(digit - '0'));
  return out;
}

TEST(MemberChange, EachStepFollowsFromMembersAndTarget) {
  using enum MemberChange::Step;
  struct Case {
    const char* why;
    const char* voters;
    const char* learners;
    const char* target;
    const char* ready;
    MemberChange expected;
    size_t copies = 3;
    const char* serve_level = "12345";
    bool has_all_bodies = true;
  };
  const std::vector<Case> cases = {
      {"a new node learns first", "123", "", "124", "12", {kAddLearner, NodeId(4)}},
      {"not with an earlier release", "123", "", "124", "12", {kWait}, 3, "123"},
      {"it votes only once it is filled", "123", "4", "124", "12", {kWait}},
      {"it is filled", "123", "4", "124", "124", {kChangeVoters}},
      {"a voter that is down may stay", "123", "4", "124", "14", {kChangeVoters}},
      {"but not if there will be fewer", "12345", "", "123", "12", {kWait}},
      {"fewer voters, all ready", "12345", "", "123", "123", {kChangeVoters}},
      {"a target from before the shard grew", "123", "", "1", "1", {kWait}},
      {"the operator wants one copy", "123", "", "1", "1", {kChangeVoters}, 1},
      {"the former voter goes last", "124", "3", "124", "124", {kRemoveLearner, NodeId(3)}},
      {"it may have a last copy", "124", "3", "124", "124", {kWait}, 3, "124", false},
      {"nothing is left to do", "124", "", "124", "124", {kWait}},
  };
  for (const Case& each : cases) {
    const MoveFacts facts{{nodes_in(each.voters), {}, nodes_in(each.learners)},
                          {nodes_in(each.target), {}, {}},
                          each.copies,
                          each.has_all_bodies,
                          nodes_in(each.serve_level),
                          nodes_in(each.ready)};
    MemberChange expected = each.expected;
    if (expected.step == kChangeVoters) expected.voters = facts.target.voters;
    EXPECT_EQ(next_member_change(facts), expected) << each.why;
  }
}

}  // namespace
}  // namespace drumlin::replica
