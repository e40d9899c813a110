// Plans and scenarios as text, and what seeds draw.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/plan/plan.h"

#include "sim/oracle/history/steps.h"
#include "sim/plan/draw_oracle.h"

namespace drumlin::sim {
namespace {

// Without the plans for the oracle and for reacting clients, which have their own sizes and faults.
Scenario general() {
  Scenario out;
  out.oracle = 0;
  out.faults.erase(out.faults.find("slow_link,"), std::string_view("slow_link,").size());
  return out;
}

TEST(Plan, ComesBackFromItsText) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    const auto decoded = Plan::decode(plan.encode());
    ASSERT_TRUE(decoded.ok()) << decoded.status().to_string();
    EXPECT_EQ(*decoded, plan) << "seed " << seed;
  }
}

TEST(Plan, TheSameSeedDrawsTheSamePlanAndAnotherAnother) {
  EXPECT_EQ(generate(7, Scenario{}).encode(), generate(7, Scenario{}).encode());
  EXPECT_NE(generate(7, Scenario{}).encode(), generate(8, Scenario{}).encode());
}

TEST(Plan, OperationsDoNotDependOnTheFaultsDrawn) {
  Scenario calm;
  calm.fault_every_ms = 0;
  Scenario faulty;
  faulty.faults = "crash,power,partition,full";  // aims and themes choose operations too
  EXPECT_EQ(generate(3, calm).ops, generate(3, faulty).ops);
  EXPECT_FALSE(generate(3, faulty).faults.empty());
  EXPECT_TRUE(generate(3, calm).faults.empty());
}

TEST(Plan, EveryFamilyStrikesInManySeedsAndIsLeftOutInSome) {
  std::map<FaultKind, int> seeds;
  constexpr int kSeeds = 200;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    std::map<FaultKind, bool> seen;
    for (const Fault& fault : generate(seed, general()).faults)
      seen[fault.kind] = true;
    for (const auto& [kind, unused] : seen)
      ++seeds[kind];
  }
  for (const FaultKind kind :
       {FaultKind::kCrash,     FaultKind::kPower,      FaultKind::kPowerAll,
        FaultKind::kPause,     FaultKind::kSlowCpu,    FaultKind::kClock,
        FaultKind::kReadError, FaultKind::kWriteError, FaultKind::kSyncError,
        FaultKind::kFull,      FaultKind::kSlowDisk,   FaultKind::kStall,
        FaultKind::kRot,       FaultKind::kPartition,  FaultKind::kOneWay,
        FaultKind::kCut,       FaultKind::kHalfOpen,   FaultKind::kCutClients,
        FaultKind::kRefuse,    FaultKind::kLatency,    FaultKind::kReset,
        FaultKind::kCorrupt,   FaultKind::kPartialIo,  FaultKind::kClog,
        FaultKind::kDiverge}) {
    EXPECT_GT(seeds[kind], kSeeds / 8) << static_cast<int>(kind);
    EXPECT_LT(seeds[kind], kSeeds) << static_cast<int>(kind);
  }
}

TEST(Plan, SomeHaveAnOracleAndOnlyFaultsThatItUnderstands) {
  std::map<FaultKind, int> seeds;
  int plans = 0;
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    if (plan.oracle == 0) continue;
    ++plans;
    EXPECT_TRUE(oracle_sees_all(plan)) << "seed " << seed;
    for (const FaultKind kind : {FaultKind::kNodeOff, FaultKind::kLoseNode, FaultKind::kFirewall,
                                 FaultKind::kUnmount, FaultKind::kDriveDies, FaultKind::kDrain}) {
      seeds[kind] += plan.has(kind) ? 1 : 0;
    }
  }
  EXPECT_GT(plans, 90);
  EXPECT_LT(plans, 150);
  for (const auto& [kind, count] : seeds)
    EXPECT_GT(count, plans / 8) << word_of(kind);
}

TEST(Plan, AFewHaveAHistoryOfValidSteps) {
  size_t histories = 0;
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    if (plan.history.empty()) continue;
    ++histories;
    EXPECT_EQ(Plan::decode(plan.encode()).value(), plan) << "seed " << seed;
    for (const std::string& step : plan.history)
      EXPECT_TRUE(HistoryStep::parse(step).has_value()) << step;
  }
  EXPECT_GT(histories, 8u);
  EXPECT_LT(histories, 40u);
  for (const char* wrong : {"", "lose", "lose 0", "lose 17", "wait", "heal 1", "slow 2", "fly 1"})
    EXPECT_FALSE(HistoryStep::parse(wrong).has_value()) << wrong;
  EXPECT_FALSE(Plan::decode("drumlin-plan 1\nsync never\nhistory lose 1\n").ok());
}

TEST(Plan, OneReplicaAtMostIsMadeToDifferAndNothingElseDependsOnIt) {
  Scenario with;
  with.standbys = with.remotes = with.hosts = 0;  // only the default mix draws them
  Scenario without = with;
  without.faults.erase(without.faults.rfind(",diverge"), std::string_view(",diverge").size());
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Plan plan = generate(seed, with);
    const size_t struck = std::erase_if(
        plan.faults, [](const Fault& fault) { return fault.kind == FaultKind::kDiverge; });
    EXPECT_LE(struck, plan.nodes < 3 ? 0u : 1u) << "seed " << seed;
    EXPECT_EQ(plan, generate(seed, without)) << "seed " << seed;
  }
}

// Damaged is one node, and the others can heal it; or the end does without it.
TEST(Plan, TheLastGoodCopyIsNotDestroyed) {
  Scenario free;
  free.budget = 0;
  size_t in_core = 0, healed = 0, outside = 0;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    std::set<uint32_t> victims;
    for (const Fault& fault : plan.faults) {
      if (fault.kind == FaultKind::kRot) victims.insert(fault.a);
    }
    EXPECT_LE(victims.size(), 1u) << "seed " << seed;
    for (const uint32_t victim : victims) {
      if (((plan.core >> (victim - 1)) & 1) != 0) {
        ++healed;
        EXPECT_GE(plan.nodes, 3u) << "seed " << seed;
        EXPECT_EQ(plan.core, (1u << plan.nodes) - 1) << "seed " << seed;
      } else {
        ++outside;
        EXPECT_EQ(plan.comeback, 0u) << "seed " << seed;
      }
    }
    const Plan wild = generate(seed, free);
    EXPECT_EQ(wild.budget, 0u);
    for (const Fault& fault : wild.faults) {
      in_core += fault.kind == FaultKind::kRot && ((wild.core >> (fault.a - 1)) & 1) != 0 ? 1 : 0;
    }
  }
  EXPECT_GT(in_core, 0u);
  EXPECT_GT(healed, 20u);
  EXPECT_GT(outside, 5u);
}

// With or without them the rest of the plan is the same: so it was before there were names.
TEST(Plan, HalfOfThePlansHaveNamesAndTheirFaults) {
  Scenario drawn;
  // These two take the names away from a plan.
  drawn.faults.erase(drawn.faults.find("readdress,displace,"), sizeof("readdress,displace,") - 1);
  Scenario without = drawn;
  without.names = 0;
  size_t named = 0;
  std::set<FaultKind> kinds;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Plan plan = generate(seed, drawn);
    const Plan plain = generate(seed, without);
    EXPECT_EQ(plain.names, 0u);
    if (plan.names == 0) {
      EXPECT_EQ(plan, plain) << "seed " << seed;
      continue;
    }
    ++named;
    for (const Fault& fault : plan.faults) {
      if (fault.kind == FaultKind::kNameLost || fault.kind == FaultKind::kNameSlow ||
          fault.kind == FaultKind::kMove) {
        kinds.insert(fault.kind);
      }
    }
    // Plans that are about reacting clients have few kinds of faults.
    EXPECT_GE(plan.faults.size(), plain.faults.size() + (plan.reactions == 0 ? 1 : 0))
        << "seed " << seed;
    plan.names = 0;
    plan.faults = plain.faults;
    EXPECT_EQ(plan, plain) << "seed " << seed;
  }
  EXPECT_GT(named, 30u);
  EXPECT_LT(named, 70u);
  EXPECT_EQ(kinds.size(), 3u);
  EXPECT_FALSE(Plan::decode("drumlin-plan 1\nfault 5 move 1 10 0\n").ok()) << "who would find it?";
  EXPECT_TRUE(Plan::decode("drumlin-plan 1\nfault 5 move 1 10 0\nnames 1\n").ok());
  EXPECT_FALSE(Plan::decode("drumlin-plan 1\nnames 1\nfault 5 name_lost 1 10 2\n").ok());
}

TEST(Plan, SomeHaveUnequalNodesNewAddressesAndFullDisks) {
  size_t unequal = 0, displaced = 0, moved = 0, filled = 0, full_drives = 0;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    const Plan plan = generate(seed, Scenario{});
    ASSERT_EQ(Plan::decode(plan.encode()).value(), plan) << "seed " << seed;
    unequal += plan.setups.empty() ? 0 : 1;
    displaced += plan.has(FaultKind::kDisplace) ? 1 : 0;
    moved += plan.has(FaultKind::kReaddress) && plan.joiners > 0 ? 1 : 0;
    filled += plan.fill_kib > 16 << 10 ? 1 : 0;
    full_drives += plan.full_node != 0 ? 1 : 0;
  }
  // So that 150 seeds are likely to have each.
  EXPECT_GE(std::min({unequal, displaced, moved, filled, full_drives}), 20u)
      << unequal << ' ' << displaced << ' ' << moved << ' ' << filled << ' ' << full_drives;
}

TEST(Plan, SizesAndMixesDifferWildly) {
  std::set<uint32_t> nodes;
  size_t without_gets = 0, many_shards = 0, outside = 0;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Plan plan = generate(seed, general());
    nodes.insert(plan.nodes);
    many_shards += plan.shards > 32 ? 1 : 0;
    outside += plan.core != (1u << plan.nodes) - 1 ? 1 : 0;
    const auto gets = std::count_if(plan.ops.begin(), plan.ops.end(),
                                    [](const Op& op) { return op.kind == OpKind::kGet; });
    without_gets += gets == 0 ? 1 : 0;
  }
  EXPECT_EQ(nodes, (std::set<uint32_t>{1, 2, 3, 4, 5, 6, 7}));
  EXPECT_GT(without_gets, 5u);
  EXPECT_GT(many_shards, 10u);
  EXPECT_GT(outside, 50u);
}

TEST(Plan, ManyBoundWhatAnOwnerMayHaveBelowWhatItWants) {
  size_t bounded = 0;
  for (uint32_t users : {0u, 1u, 2u}) {
    Scenario scenario = general();
    scenario.users = users;
    for (uint64_t seed = 1; seed <= 100; ++seed) {
      const Plan plan = generate(seed, scenario);
      if (plan.buckets_per_user == 0) continue;
      ++bounded;
      const uint32_t churn = plan.churn_buckets() / std::max(1u, users);
      EXPECT_GT(plan.buckets_per_user, plan.own_buckets());
      EXPECT_LT(plan.buckets_per_user, plan.own_buckets() + churn);
    }
  }
  EXPECT_GT(bounded, 75u);  // workloads with buckets of their own, and drills, have no limit
  EXPECT_LT(bounded, 200u);
  EXPECT_FALSE(Plan::decode("drumlin-plan 1\nbuckets 3\nbuckets_per_user 2\n").ok());
  EXPECT_TRUE(Plan::decode("drumlin-plan 1\nbuckets 3\nusers 2\nbuckets_per_user 2\n").ok());
}

TEST(Plan, DisksGetFullAtOnceOrByWhatIsWritten) {
  size_t at_once = 0;
  size_t short_of_space = 0;
  size_t with_the_reserve = 0;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Plan plan = generate(seed, Scenario());
    ASSERT_TRUE(plan.kv == KvEngine::kMemory || plan.reserve_kib >= 2 * plan.kv_buffer_kib);
    for (const Fault& fault : plan.faults) {
      if (fault.kind != FaultKind::kFull) continue;
      at_once += fault.b < plan.reserve_kib / 2 ? 1 : 0;
      with_the_reserve += fault.b >= plan.reserve_kib ? 1 : 0;
      short_of_space += fault.b >= plan.reserve_kib / 2 && fault.b < plan.reserve_kib ? 1 : 0;
    }
  }
  EXPECT_GT(at_once, 20u);
  EXPECT_GT(short_of_space, 20u);
  EXPECT_GT(with_the_reserve, 20u);
}

TEST(Plan, ThemesKeepWhatAScenarioSets) {
  Scenario fixed;
  fixed.nodes_min = fixed.nodes_max = 2;
  fixed.shards_min = fixed.shards_max = 9;
  fixed.wal_segment_kib = 100;
  fixed.buggify = 0;
  fixed.kv = KvEngine::kFile;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const Plan plan = generate(seed, fixed);
    EXPECT_EQ(std::tuple(plan.nodes, plan.shards, plan.wal_segment_kib, plan.buggify, plan.kv),
              std::tuple(2u, 9u, 100u, 0u, KvEngine::kFile))
        << "seed " << seed;
    EXPECT_TRUE(Plan::decode(plan.encode()).ok()) << "seed " << seed;
  }
}

TEST(Plan, ThirdNumbersOfFaultsMayBeLeftOut) {
  const auto plan = Plan::decode("drumlin-plan 1\nfault 5 clock 1 -2000 -30\nfault 6 cut 1 2\n");
  ASSERT_TRUE(plan.ok()) << plan.status().to_string();
  EXPECT_EQ(plan->faults, (std::vector<Fault>{{5, FaultKind::kClock, 1, -2000, -30},
                                              {6, FaultKind::kCut, 1, 2, 0}}));
  EXPECT_FALSE(Plan::decode("drumlin-plan 1\nfault 5 pause 1 -3 0\n").ok());
}

TEST(Plan, RefusesWhatItDoesNotUnderstandAndNamesTheLine) {
  const auto error = [](std::string_view text) { return Plan::decode(text).status().message(); };
  EXPECT_EQ(error(""), "the plan is empty");
  EXPECT_EQ(error("plan 1\n"), "not a plan: the first line must be \"drumlin-plan 1\"");
  EXPECT_EQ(error("drumlin-plan 2\n"), "not a plan: the first line must be \"drumlin-plan 1\"");
  EXPECT_EQ(error("drumlin-plan 1\nseed 1\nwings 2\n"), "line 3 is not understood");
  EXPECT_EQ(error("drumlin-plan 1\nop 0 0 1 fly 0 0 0 signed\n"),
            "line 2 is not understood: write \"op client think_ms node what bucket key number "
            "encoding\"");
  EXPECT_EQ(
      error("drumlin-plan 1\nfault 5 crash 1\n"),
      "line 2 is not understood: write \"fault at_ms what a b c\", with 0 for unused numbers");
  EXPECT_TRUE(
      error("drumlin-plan 1\nfault 5 node_off 1 0 0\n").starts_with("the fault node_off at 5 ms"));
  EXPECT_EQ(error("drumlin-plan 1\nop 99 0 1 get 0 0 0 signed\n"),
            "a number of op 1 is out of range");
  EXPECT_EQ(error("drumlin-plan 1\nnodes 0\n"), "a number of the plan is out of range");
}

TEST(Plan, TheEngineIsRocksDbUnlessItSaysOtherwise) {
  EXPECT_EQ(Plan::decode("drumlin-plan 1\n")->kv, KvEngine::kRocksDb);
  EXPECT_EQ(Plan::decode("drumlin-plan 1\nkv memory\n")->kv, KvEngine::kMemory);
  EXPECT_FALSE(Plan::decode("drumlin-plan 1\nkv files\n").ok());
  Scenario scenario;
  EXPECT_TRUE(scenario.set("kv", "memory").ok());
  EXPECT_FALSE(scenario.set("kv", "files").ok());
  const Plan plan = generate(1, scenario);
  EXPECT_EQ(plan.kv, KvEngine::kMemory);
  EXPECT_EQ(Plan::decode(plan.encode())->kv, KvEngine::kMemory);
}

TEST(Plan, CommentsAndOrderDoNotMatter) {
  const auto plan = Plan::decode(
      "# a plan\ndrumlin-plan 1   # its version\n\nfault 5 heal 0 0\nop 1 2 3 put 0 4 5 "
      "chunked\nnodes 3\nseed 9\n");
  ASSERT_TRUE(plan.ok()) << plan.status().to_string();
  EXPECT_EQ(plan->seed, 9u);
  EXPECT_EQ(plan->ops, (std::vector<Op>{{1, 2, 3, OpKind::kPut, 0, 4, 5, Encoding::kChunked}}));
  EXPECT_EQ(plan->faults, (std::vector<Fault>{{5, FaultKind::kHeal, 0, 0}}));
}

TEST(Scenario, ReadsItsFile) {
  const auto scenario =
      Scenario::decode("# three nodes\nnodes = 3\nfaults = crash,heal  # few\nops = 10\n");
  ASSERT_TRUE(scenario.ok()) << scenario.status().to_string();
  EXPECT_EQ(scenario->nodes_min, 3u);
  EXPECT_EQ(scenario->nodes_max, 3u);
  EXPECT_EQ(scenario->ops, 10u);
  EXPECT_EQ(scenario->faults, "crash,heal");
}

TEST(Scenario, RefusesUnknownSettingsFaultsAndBounds) {
  const auto error = [](std::string_view text) {
    return Scenario::decode(text).status().message();
  };
  EXPECT_EQ(error("nodes 3\n"), "line 1: not \"key = value\"");
  EXPECT_EQ(error("\nwings = 2\n"), "line 2: wings = 2: unknown setting");
  EXPECT_EQ(error("faults = crash,flood\n"), "line 1: faults = crash,flood: unknown fault");
  EXPECT_EQ(error("ops = many\n"), "line 1: ops = many: not a number");
  EXPECT_EQ(error("nodes_min = 5\nnodes_max = 2\n"), "a number of the scenario is out of range");
  EXPECT_EQ(error("max_body_bytes = 8388608\n"), "a number of the scenario is out of range");
}

}  // namespace
}  // namespace drumlin::sim
