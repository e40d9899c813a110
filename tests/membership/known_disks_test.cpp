#include "membership/older_levels/known_disks.h"

#include <gtest/gtest.h>

namespace drumlin::membership {
namespace {

constexpr NodeId kSecondNode(2);

KnownDisks disks_of_second_node(uint64_t present, const std::vector<wal::Retired>& retired = {}) {
  KnownDisks out;
  if (present != 0) out.present[kSecondNode] = {present};
  if (!retired.empty()) out.retired[kSecondNode] = retired;
  return out;
}

KnownDisks merged(KnownDisks ours, const KnownDisks& theirs) {
  ours.merge(theirs);
  return ours;
}

TEST(KnownDisks, AnotherNodesRecordOnlyFillsAGap) {
  EXPECT_EQ(merged({}, disks_of_second_node(0xa)), disks_of_second_node(0xa));
  EXPECT_EQ(merged(disks_of_second_node(0xb), disks_of_second_node(0xa)),
            disks_of_second_node(0xb));
}

TEST(KnownDisks, ARetiredDiskNeverBecomesPresentAgain) {
  const KnownDisks stale = disks_of_second_node(0xa);
  for (const uint64_t successor : {0U, 0xbU}) {
    const KnownDisks informed = disks_of_second_node(successor, {{0xa, 3}});
    EXPECT_EQ(merged(stale, informed), informed);
    EXPECT_EQ(merged(informed, stale), informed);
  }
}

TEST(KnownDisks, EachNewDiskBeginsBeyondBootsThatNobodyHasMet) {
  KnownDisks known;
  uint64_t last_boot = 1'000'000;
  for (uint64_t disk = 1; disk <= 3; ++disk) {
    const uint64_t first = known.first_boot_of_new_disk(kSecondNode, /*met=*/1);
    EXPECT_GT(first, last_boot);
    last_boot = first + 1'000'000;
    known.merge(disks_of_second_node(0, {{disk, 1}}));
  }
  EXPECT_GT(KnownDisks().first_boot_of_new_disk(kSecondNode, last_boot), last_boot + 1'000'000);
}

}  // namespace
}  // namespace drumlin::membership
