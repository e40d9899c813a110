#include <gtest/gtest.h>

#include "node/recovery/shard_recovery.h"

namespace drumlin::node {
namespace {

TEST(RestartApproval, NeedsEveryNodeFencedAndAskedAndTheCostAccepted) {
  struct Row {
    bool restarts = false;
    bool fenced = false;
    bool has_absent = false;
    bool costs_too_much = false;
    std::string_view refusal;  // a part of it; empty: approved
  };
  for (const Row& row :
       {Row{true, true, false, false, ""}, Row{true, false, false, false, "has not confirmed"},
        Row{true, true, true, false, "newest log"},
        Row{true, true, false, true, "lost their majority"}, Row{false, false, true, true, ""}}) {
    ShardRecovery::Plan plan;
    plan.restarts.resize(row.restarts ? 1 : 0);
    plan.fenced = row.fenced;
    plan.has_absent = row.has_absent;
    const auto approved = ShardRecovery::approve(plan, row.costs_too_much);
    ASSERT_EQ(approved.ok(), row.refusal.empty()) << row.refusal;
    if (approved.ok()) {
      EXPECT_EQ(approved->plan().restarts.size(), plan.restarts.size());
    } else {
      EXPECT_TRUE(approved.is(Code::kUnavailable));
      EXPECT_TRUE(approved.status().message().contains(row.refusal)) << row.refusal;
    }
  }
}

}  // namespace
}  // namespace drumlin::node
