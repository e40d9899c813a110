#include "remote/tiers/tier_deletion.h"

#include <gtest/gtest.h>

namespace drumlin::remote {
namespace {

TEST(TierDeletion, OnlyARetiredObjectOfATierThatIsNotPausedGoes) {
  struct Row {
    bool paused = false;
    bool removed = false;
    uint64_t id = 0;
    std::string name;
    Code outcome = Code::kOk;
  };
  for (const Row& row : {Row{false, false, 7, "cold/id/0/body", Code::kOk},
                         Row{false, true, 7, "cold/id/0/body", Code::kOk},
                         Row{true, false, 7, "cold/id/0/body", Code::kFailedPrecondition},
                         Row{false, false, 8, "cold/id/0/body", Code::kCorrupt},
                         Row{false, false, 7, "colder/id/0/body", Code::kCorrupt}}) {
    const shard::Remote tier{
        .name = "tier", .id = 7, .paused = row.paused, .removed = row.removed, .prefix = "cold/"};
    const auto proof = TierDeletion::of_retired(tier, {{"tier", row.id, row.name}});
    ASSERT_EQ(proof.code(), row.outcome) << row.id << " " << row.name;
    if (proof.ok()) {
      EXPECT_EQ(proof->name(), row.name);
    }
  }
}

TEST(TierDeletionDeathTest, ATrialCannotDeleteABody) {
  EXPECT_EQ(TierDeletion::of_trial("cold/id/check-01").name(), "cold/id/check-01");
  EXPECT_DEATH(TierDeletion::of_trial("check-/id/0/body"), "check-/id/0/body");
}

}  // namespace
}  // namespace drumlin::remote
