// Whether a disk can be given up without losing coded bodies.
#include "node/recovery/coded_loss.h"

#include <gtest/gtest.h>

namespace drumlin::node {
namespace {

TEST(CodedLoss, IsNoneOnlyIfEveryShardHasALeaderThatHasCounted) {
  struct Case {
    std::vector<uint32_t> led;  // of two shards
    uint64_t counted;
    uint64_t unreadable;
    std::string_view answer;
  };
  const std::vector<Case> cases = {
      {{0, 1}, 2, 0, ""},
      {{0, 1}, 1, 0, "the fragments of 1 shard are still being counted"},
      {{0}, 1, 0, "1 shard has no leader"},
      {{0, 0}, 2, 0, "1 shard has no leader"},  // a deposed leader has counted too
      {{}, 0, 0, "2 shards have no leader"},
      {{0}, 1, 3, "  - 3 coded bodies"},
  };
  for (const Case& each : cases) {
    membership::Survey survey;
    membership::NodeReport& report = survey.nodes[NodeId(1)];
    for (const uint32_t shard : each.led)
      report.led.push_back({shard, Term(1), {}});
    report.coding.shards = each.counted;
    report.coding.unreadable_bodies = each.unreadable;
    const Result<std::string> loss = loss_by_counts(survey, 2);
    EXPECT_EQ(loss.ok(), each.answer.empty() || each.unreadable > 0) << each.answer;
    const std::string said = loss.ok() ? *loss : loss.status().message();
    EXPECT_TRUE(each.answer.empty() ? said.empty() : said.starts_with(each.answer)) << said;
  }
}

}  // namespace
}  // namespace drumlin::node
