// Complete searches of small clusters that lose disks. The large ones take a minute or two:
//
//   membership_test --gtest_also_run_disabled_tests --gtest_filter='DiskEnumeration.*'
#include <gtest/gtest.h>

#include <iostream>

#include "sim/rigs/disks/enumerate.h"

namespace drumlin::raft::sim {
namespace {

using enum DiskCase::Catalogue;
constexpr unsigned kNoFreedom = 0;
constexpr unsigned kOldMachines = DiskCase::kLag | DiskCase::kReturns;
constexpr unsigned kAllFreedoms = kOldMachines | DiskCase::kNewDisks;

// "124": nodes 1, 2 and 4.
placement::Replicas target_by_digit(std::string_view voters, std::string_view learners = "") {
  placement::Replicas out;
  for (const char digit : voters)
    out.voters.emplace(static_cast<uint64_t>(digit - '0'));
  for (const char digit : learners)
    out.learners.emplace(static_cast<uint64_t>(digit - '0'));
  return out;
}

struct Faults {
  uint8_t wipes = 1;
  uint8_t torn_tails = 0;
  uint8_t proposals = 0;
  uint64_t last_term = 1;
};

DiskSearch search_disks(size_t founders, const char* voters, DiskCase::Catalogue catalogue,
                        const Faults& faults, unsigned freedoms, const char* learners = "") {
  DiskSearch found =
      enumerate({founders, target_by_digit(voters, learners), catalogue, faults.wipes,
                 faults.torn_tails, faults.proposals, faults.last_term, freedoms});
  EXPECT_EQ(found.failure, "");
  EXPECT_GT(found.states, 100U);
  std::cout << found.states << " states, " << found.transitions << " transitions\n";
  return found;
}

TEST(DiskEnumeration, OneOfThreeDisksIsReplacedWithoutARestart) {
  for (const DiskCase::Catalogue catalogue : {kIntact, kThisShard}) {
    const DiskSearch found = search_disks(3, "123", catalogue, {}, kAllFreedoms);
    EXPECT_EQ(found.lossless_restarts + found.accepted_losses, 0U);
  }
}

TEST(DiskEnumeration, ANewDiskMeetsANodeThatLacksAWrite) {
  search_disks(3, "123", kThisShard, {.proposals = 1}, DiskCase::kLag | DiskCase::kNewDisks);
}

TEST(DiskEnumeration, OneOfTwoDisksIsReplacedWithoutALoss) {
  for (const DiskCase::Catalogue catalogue : {kIntact, kThisShard, kLostToo}) {
    const DiskSearch found = search_disks(2, "12", catalogue, {.proposals = 1}, kAllFreedoms);
    EXPECT_GT(found.lossless_restarts, 0U);
    EXPECT_EQ(found.accepted_losses, 0U);
  }
}

TEST(DiskEnumeration, TwoDisksAreLost) {
  EXPECT_GT(search_disks(3, "123", kThisShard, {.wipes = 2}, kOldMachines).accepted_losses, 0U);
  search_disks(3, "123", kLostToo, {.wipes = 2}, kOldMachines);
  search_disks(2, "12", kThisShard, {.wipes = 2}, DiskCase::kLag | DiskCase::kNewDisks);
}

TEST(DiskEnumeration, OneFounderGrowsOrHandsOver) {
  search_disks(1, "12", kThisShard, {}, kAllFreedoms);
  search_disks(1, "2", kLostToo, {}, kAllFreedoms);
  search_disks(1, "123", kThisShard, {.wipes = 2}, kNoFreedom);
}

TEST(DiskEnumeration, ADiskIsLostAndATailIsTorn) {
  search_disks(2, "12", kThisShard, {.torn_tails = 1}, kAllFreedoms);
  search_disks(1, "12", kIntact, {.torn_tails = 1}, kNoFreedom);
  const Faults with_a_write{.torn_tails = 1, .proposals = 1};
  EXPECT_GT(search_disks(3, "123", kThisShard, with_a_write, kNoFreedom).permitted_losses, 0U);
}

TEST(DiskEnumeration, ANodeJoinsAnotherIsRemovedAndTwoDisksAreLost) {
  search_disks(3, "124", kThisShard, {.wipes = 2}, kNoFreedom);
}

TEST(DiskEnumeration, TheHostOfARestartIsLostToo) {
  search_disks(2, "12", kIntact, {.wipes = 2}, kNoFreedom, "3");
  search_disks(2, "23", kThisShard, {.wipes = 2}, kNoFreedom);
}

TEST(DiskEnumeration, TheFormerVotersAreAMajorityWithoutTheHost) {
  search_disks(3, "14", kIntact, {}, kNoFreedom);
}

TEST(DiskEnumeration, AFullElectionOfTheCatalogueWaitsForALostLearner) {
  search_disks(1, "12", kThisShard, {.torn_tails = 1}, kOldMachines);
}

TEST(DiskEnumeration, ATornTailUndoesTheRemovalOfAVoterThatHasLeft) {
  for (const DiskCase::Catalogue catalogue : {kIntact, kThisShard}) {
    const Faults torn{.wipes = 0, .torn_tails = 1};
    EXPECT_GT(search_disks(2, "1", catalogue, torn, kNoFreedom).accepted_losses, 0U);
    search_disks(3, "12", catalogue, torn, kNoFreedom);
  }
}

TEST(DiskEnumeration, DISABLED_ThreeDisksInTwoTerms) {
  search_disks(3, "123", kThisShard, {.last_term = 2}, kAllFreedoms);
}

TEST(DiskEnumeration, DISABLED_TwoOfThreeDisksAreReplacedAtAnyTime) {
  search_disks(3, "123", kThisShard, {.wipes = 2}, DiskCase::kNewDisks);
}

TEST(DiskEnumeration, DISABLED_AReplacementMeetsTornTails) {
  search_disks(3, "123", kThisShard, {.torn_tails = 1}, kAllFreedoms);
  search_disks(2, "12", kIntact, {.torn_tails = 2}, kAllFreedoms);
}

TEST(DiskEnumeration, DISABLED_AJoinAndARemovalWhileTheOldMachinesReturn) {
  search_disks(2, "23", kThisShard, {}, kAllFreedoms);
  search_disks(3, "124", kThisShard, {}, DiskCase::kReturns);
}

}  // namespace
}  // namespace drumlin::raft::sim
