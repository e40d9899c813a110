// Plans with a standby, remotes or hosts: their text, and what seeds draw.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "sim/plan/plan.h"
#include "sim/plan/site_steps.h"

namespace drumlin::sim {
namespace {

Result<Plan> plan_with(const std::string& lines) {
  return Plan::decode("drumlin-plan 1\n" + lines);
}

TEST(SitePlan, DrawnPlansComeBackFromTheirText) {
  Scenario scenario;
  scenario.standbys = scenario.remotes = scenario.hosts = 50;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const Plan plan = generate(seed, scenario);
    const auto decoded = Plan::decode(plan.encode());
    ASSERT_TRUE(decoded.ok()) << "seed " << seed << ": " << decoded.status().to_string();
    EXPECT_EQ(*decoded, plan) << "seed " << seed;
  }
}

TEST(SitePlan, TheDefaultMixCombinesTheOptionsWithOrdinaryFaultsAndWorkloads) {
  std::set<std::string> seen;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    if (plan.has_hosts() && plan.has_site_clients()) seen.insert("hosts");
    if (plan.standby.empty()) continue;
    if (plan.remotes != 0) seen.insert("remotes");
    if (!plan.ops.empty()) seen.insert("operations");
    if (plan.oracle != 0) seen.insert("oracle");
    if (plan.has(FaultKind::kRot)) seen.insert("rot");
    if (plan.standby[0].oracle != 0) seen.insert("oracle of the standby");
    if (plan.standby[0].drives != 0) seen.insert("drives of the standby");
  }
  EXPECT_EQ(seen, (std::set<std::string>{"hosts", "remotes", "operations", "oracle", "rot",
                                         "oracle of the standby", "drives of the standby"}));
}

TEST(SitePlan, AStepHasItsArguments) {
  const auto aim = SiteStep::parse("aim site.staged 3 250 power hasty");
  ASSERT_TRUE(aim.has_value());
  EXPECT_EQ(aim.value_or(SiteStep()).probe, "site.staged");
  EXPECT_EQ(aim.value_or(SiteStep()).of_node, NodeFault::kPower);
  EXPECT_TRUE(aim.value_or(SiteStep()).promotes());
  EXPECT_EQ(SiteStep::parse("skew 1 40 behind").value_or(SiteStep()).length, -40ms);
  EXPECT_EQ(SiteStep::parse("drill fork").value_or(SiteStep()).drill, SiteDrill::kFork);
  for (const char* wrong : {"", "run", "run -1", "follow 1", "kill 2 1 100", "stop 0 1 100",
                            "link up 100", "drill", "drill fire", "aim site.staged 0 100 melt"}) {
    EXPECT_FALSE(SiteStep::parse(wrong).has_value()) << wrong;
  }
}

TEST(SitePlan, RefusesWhatItsCheckersCannotJudge) {
  const std::string write = "op 0 10 1 put 0 0 100 signed\n";
  EXPECT_TRUE(plan_with("standby nodes 1\nstep promote\n").ok());
  EXPECT_TRUE(plan_with("standby nodes 1\nstep settle\nstep promote\n" + write).ok());
  EXPECT_FALSE(plan_with("standby nodes 1\nstep promote\n" + write).ok());
  EXPECT_FALSE(plan_with("step follow\n").ok());
  EXPECT_FALSE(plan_with("standby shards 4\n").ok());
  EXPECT_FALSE(plan_with("standby nodes 1\nsurvivor 1\n").ok());
}

TEST(SitePlan, ScheduleOfAnEarlierReleaseBecomesAnOrdinaryPlan) {
  const auto plan = plan_with("sites sites 3 2 4 seed=5 cut=100\nsites follow\nsites promote\n");
  ASSERT_TRUE(plan.ok()) << plan.status().to_string();
  EXPECT_EQ(plan->nodes, 3U);
  EXPECT_EQ(plan->standby.at(0).nodes, 2U);
  EXPECT_EQ(plan->shards, 4U);
  EXPECT_EQ(plan->cut_ms, 100U);
  EXPECT_EQ(std::ranges::count(plan->steps, "promote"), 1);
  EXPECT_FALSE(plan_with("sites sites 3 2 4\nsites dance\n").ok());
}

}  // namespace
}  // namespace drumlin::sim
