// Complete searches of small groups. The large ones take minutes:
//
//   raft_test --gtest_also_run_disabled_tests --gtest_filter='*Enumeration.*'
#include "sim/rigs/raft/enumerate.h"

#include <gtest/gtest.h>

#include <iostream>

namespace drumlin::raft::sim {
namespace {

Membership target_of(std::initializer_list<uint64_t> voters,
                     std::initializer_list<uint64_t> learners = {}) {
  Membership out;
  for (const uint64_t id : voters)
    out.voters.emplace(id);
  for (const uint64_t id : learners)
    out.learners.emplace(id);
  return out;
}

GroupSearch search(const GroupCase& small) {
  GroupSearch found = enumerate(small);
  EXPECT_EQ(found.failure, "");
  EXPECT_GT(found.states, 100U);
  std::cout << found.states << " states, " << found.transitions << " transitions\n";
  return found;
}

void expect_harmless(const GroupSearch& found) {
  EXPECT_EQ(found.permitted_losses, 0U);
  EXPECT_EQ(found.need_operator, 0U);
}

TEST(Enumeration, OneLossAmongTwoOrThreeVotersCostsNothing) {
  expect_harmless(search({2, 2, target_of({1, 2}), 3, 1, 1}));
  expect_harmless(search({3, 3, target_of({1, 2, 3}), 2, 1, 1}));
  expect_harmless(search({3, 2, target_of({1, 2, 3}), 1, 1}));
}

TEST(Enumeration, OneFounderGrowsToThree) {
  search({3, 1, target_of({1, 2, 3}), 1, 1});
}

TEST(Enumeration, VotersShrinkToOne) {
  EXPECT_GT(search({2, 2, target_of({1}, {2}), 2, 2}).need_operator, 0U);
  search({3, 3, target_of({2}), 1, 1});
}

TEST(Enumeration, ThreeVotersHaveTwoLosses) {
  EXPECT_GT(search({3, 3, target_of({1, 2, 3}), 1, 2, 1}).permitted_losses, 0U);
}

TEST(Enumeration, DISABLED_ThreeVotersInTwoTerms) {
  search({3, 3, target_of({1, 2, 3}), 2, 2, 1});
}

TEST(Enumeration, DISABLED_OneFounderGrowsInTwoTerms) {
  search({3, 1, target_of({1, 2, 3}), 2, 1});
  search({3, 1, target_of({1, 2, 3}), 1, 2});
  search({2, 1, target_of({2}), 3, 2});
}

TEST(Enumeration, DISABLED_VotersShrinkInTwoTerms) {
  search({3, 3, target_of({1}), 2, 1});
  search({3, 3, target_of({2}), 1, 2});
}

TEST(Enumeration, DISABLED_ANodeJoinsAndAnotherIsRemoved) {
  search({3, 2, target_of({2, 3}), 1, 2});
  expect_harmless(search({3, 2, target_of({2, 3}), 2, 1}));
  search({4, 3, target_of({1, 2, 4}), 1, 2});
}

}  // namespace
}  // namespace drumlin::raft::sim
