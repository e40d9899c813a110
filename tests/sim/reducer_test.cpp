// The reducer with failures that only read the plan, so that no cluster runs.
#include "sim/cli/reducer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>

namespace drumlin::sim {
namespace {

using Fails = std::function<bool(const Plan&)>;

// Pretends that every part of a plan costs events.
uint64_t events_of(const Plan& plan) {
  return 100 + 50 * plan.ops.size() + 10 * plan.faults.size() + 100 * plan.nodes + plan.shards +
         plan.duration_ms / 100;
}

// `jobs`: runs in progress, whose results the reducer does not know yet.
Plan shrink(const Plan& plan, const Fails& fails, size_t jobs = 1) {
  Reducer reducer(plan, events_of(plan));
  std::deque<Reducer::Trial> running;
  for (;;) {
    while (running.size() < jobs) {
      auto trial = reducer.next();
      if (!trial) break;
      EXPECT_TRUE(Plan::decode(trial->plan.encode()).ok()) << trial->plan.encode();
      running.push_back(std::move(*trial));
    }
    if (running.empty()) return reducer.best();
    const Reducer::Trial trial = std::move(running.front());
    running.pop_front();
    const uint64_t events = events_of(trial.plan);
    if (events <= trial.max_events && fails(trial.plan)) reducer.failed(trial.plan, events);
  }
}

size_t count(const Plan& plan, OpKind kind) {
  return static_cast<size_t>(std::count_if(plan.ops.begin(), plan.ops.end(),
                                           [&](const Op& op) { return op.kind == kind; }));
}

TEST(Reducer, KeepsOnlyWhatTheFailureNeeds) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    const Fails fails = [](const Plan& p) {
      return count(p, OpKind::kPut) >= 2 && count(p, OpKind::kGet) >= 1;
    };
    if (!fails(plan)) continue;
    for (const size_t jobs : {1u, 4u}) {
      const Plan small = shrink(plan, fails, jobs);
      EXPECT_TRUE(fails(small));
      EXPECT_EQ(small.ops.size(), 3u) << "seed " << seed;
      EXPECT_TRUE(small.faults.empty()) << "seed " << seed;
      EXPECT_EQ(small.nodes, 1u) << "seed " << seed;
      EXPECT_EQ(small.shards, 1u) << "seed " << seed;
      EXPECT_EQ(small.clients, 1u) << "seed " << seed;
      EXPECT_EQ(small.kv, Plan().kv) << "seed " << seed;
      EXPECT_EQ(small.buggify, 0u) << "seed " << seed;
      EXPECT_LT(short_text(small).size(), 300u) << short_text(small);
    }
  }
}

TEST(Reducer, KeepsFaultsClientsAndSettingsThatAreNeeded) {
  Scenario scenario;
  scenario.nodes_min = 3;
  size_t tried = 0;
  for (uint64_t seed = 1; seed <= 100 && tried < 5; ++seed) {
    const Plan plan = generate(seed, scenario);
    const Fails fails = [](const Plan& p) {
      return p.has(FaultKind::kPartition) && p.nodes >= 3 && p.odd_keys == 1 &&
             std::any_of(p.ops.begin(), p.ops.end(), [&](const Op& op) {
               return op.client != p.ops.front().client && op.kind == OpKind::kPut;
             });
    };
    if (!fails(plan)) continue;
    ++tried;
    const Plan small = shrink(plan, fails);
    EXPECT_TRUE(fails(small));
    EXPECT_EQ(small.ops.size(), 2u) << "seed " << seed;
    EXPECT_EQ(small.faults.size(), 1u) << "seed " << seed;
    EXPECT_EQ(small.nodes, 3u) << "seed " << seed;
    EXPECT_EQ(small.clients, 2u) << "seed " << seed;
  }
  EXPECT_EQ(tried, 5u);
}

TEST(Reducer, ShrinksAStandbyAndTheSteps) {
  Scenario scenario;
  scenario.standbys = 100;
  const Fails fails = [](const Plan& p) {
    return !p.standby.empty() && std::ranges::count(p.steps, "promote") > 0;
  };
  size_t tried = 0;
  for (uint64_t seed = 1; seed <= 20 && tried < 3; ++seed) {
    const Plan plan = generate(seed, scenario);
    if (!fails(plan)) continue;
    ++tried;
    const Plan small = shrink(plan, fails);
    EXPECT_EQ(small.steps, std::vector<std::string>{"promote"}) << "seed " << seed;
    EXPECT_EQ(small.standby.at(0).nodes, 1U) << "seed " << seed;
    EXPECT_TRUE(small.standby.at(0).faults.empty()) << "seed " << seed;
    EXPECT_TRUE(shrink(plan, [](const Plan&) { return true; }).standby.empty()) << "seed " << seed;
  }
  EXPECT_EQ(tried, 3U);
}

// Else a correct build could fail the smaller plan too.
TEST(Reducer, DoesNotLeaveTheDamageBudget) {
  size_t lossy = 0;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    ASSERT_TRUE(within_budget(plan)) << plan.encode();
    const bool loses = plan.has(FaultKind::kRot) || plan.has(FaultKind::kNewDisk) ||
                       plan.has(FaultKind::kRollback) || plan.has(FaultKind::kReplace);
    if (!loses || lossy == 5) continue;
    ++lossy;
    shrink(plan, [&](const Plan& p) {
      EXPECT_TRUE(within_budget(p)) << p.encode();
      return p.has(FaultKind::kRot) || p.has(FaultKind::kNewDisk) || p.has(FaultKind::kRollback) ||
             p.has(FaultKind::kReplace);
    });
  }
  EXPECT_EQ(lossy, 5u);
}

TEST(Reducer, TriesOtherSeedsForAFailureThatDependsOnChance) {
  const Plan plan = generate(1, Scenario{});
  // Any change of a plan decides anew, with one chance in four.
  const Fails fails = [](const Plan& p) {
    return !p.ops.empty() && std::hash<std::string>()(p.encode()) % 4 == 0;
  };
  EXPECT_LE(shrink(plan, fails).ops.size(), 2u);
}

TEST(Reducer, ADueTimeDoesNotDependOnWhatWasRemovedBefore) {
  Plan plan;
  plan.clients = 1;
  for (uint32_t i = 0; i < 4; ++i)
    plan.ops.push_back({.think_ms = 100, .kind = i == 3 ? OpKind::kHead : OpKind::kPut});
  const Plan small = shrink(plan, [](const Plan& p) {
    uint64_t due = 0;
    for (const Op& op : p.ops) {
      due += op.think_ms;
      if (op.kind == OpKind::kHead) return due == 400;
    }
    return false;
  });
  ASSERT_EQ(small.ops.size(), 1u);
  EXPECT_EQ(small.ops.front().think_ms, 400u);
}

}  // namespace
}  // namespace drumlin::sim
