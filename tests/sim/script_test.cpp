#include "sim/plan/script.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "sim/plan/survival.h"
#include "sim/script/balance_checker.h"

namespace drumlin::sim {
namespace {

Result<Plan> scripted(const std::string& lines) {
  return Plan::decode("drumlin-plan 1\n" + lines);
}

TEST(Script, KeepsItsLinesAndSortsThemByTime) {
  const Plan plan = scripted(
                        "without known-disk\nat 20.5  hold 1 0 append 3000 # why\r\n"
                        "at 7 when 2 appends transfer 3 bill anna -4\n")
                        .value();
  EXPECT_EQ(Plan::decode(plan.encode()).value(), plan);
  const std::vector<Action> actions = actions_of(plan);
  ASSERT_EQ(actions.size(), 2U);
  EXPECT_EQ(actions[0].when_appends, 2U);
  EXPECT_EQ(actions[0].keys, (std::vector<size_t>{1, 0}));
  EXPECT_EQ(actions[0].number, -4);
  EXPECT_EQ(actions[1].at, 20'500us);
  EXPECT_EQ(actions[1].length, 3s);
}

TEST(Script, AWrongLineIsRefusedWithItsRemedy) {
  for (const auto& [lines, said] : std::vector<std::pair<std::string, std::string>>{
           {"at", "is no time"},
           {"at 1.2345 heal", "is no time"},
           {"at 99999999999999999 heal", "is no time"},
           {"at 5 explode 1", "line 2: \"explode\" is no action: choose one of put, get"},
           {"at 5 put 1 anna", "write \"at MS put NODE KEY NUMBER\""},
           {"at 5 kill 1 2", "write \"at MS kill NODE\""},
           {"at 5 get 1 zoe", "none of anna, bill, cleo"},
           {"at 5 transfer 1 anna anna 1", "a key twice"},
           {"at 5 cut 2 2", "a node twice"},
           {"at 5 kill 4\nat 6 add", "there are only 3 then"},
           {"at 5 promote", "standby nodes 1"},
           {"at 5 wipe 1\nstandby nodes 1", "not possible in a script with a standby"},
           {"at 5 heal\nfault 1 crash 1 1 0", "cannot have \"fault 1 crash 1 1 0\""},
           {"at 5 heal\ntransfers 3", "cannot have \"transfers 3\""},
           {"without gravity", "choose one of up-to-date-vote"},
           {"without known-disk\nwithout known-disk", "at most one rule"}}) {
    const auto plan = scripted(lines);
    ASSERT_FALSE(plan.ok()) << lines;
    EXPECT_TRUE(plan.status().message().contains(said)) << plan.status().message();
  }
}

// The server of `play` parses whatever it is sent.
TEST(Script, DamagedTextIsRefusedOrMeansOnePlan) {
  const std::string sound =
      "shards 2\nwithout known-disk\nat 0 add\nat 1.5 hold 4 0 reply 60000\nat 3600000 heal 1 2\n"
      "at 9 when 2 appends transfer 3 bill anna -1000000000\nat 7 get 1 anna bill cleo\n";
  constexpr std::string_view kBytes = "0199.- \t\n#[a\xff";
  size_t accepted = 0;
  Rng rng(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string text = sound;
    for (uint64_t edits = rng.between(1, 3); edits > 0; --edits) {
      const size_t at = rng.below(text.size());
      const size_t removed = rng.below(3);
      const size_t inserted = rng.below(4);
      text.replace(at, removed, inserted, rng.pick(kBytes));
    }
    const auto plan = scripted(text);
    if (!plan.ok()) continue;
    ++accepted;
    ASSERT_EQ(Plan::decode(plan->encode()).value(), *plan) << text;
    ASSERT_GE(script_length(*plan), 10s) << text;
  }
  EXPECT_GT(accepted, 200U);
}

// Otherwise a real failure of a seed could be called inconclusive.
TEST(Survival, NoDrawnPlanDestroysTooMuch) {
  for (uint64_t seed = 1; seed <= 5000; ++seed)
    ASSERT_EQ(destruction_of(generate(seed, {})).words, "") << seed;
}

Action request(const std::string& words) {
  return Action::parse("0 " + words).value();
}

TEST(BalanceChecker, NamesTheRightAnswers) {
  BalanceChecker checker;
  checker.begin(0, request("put 1 anna 5"));
  EXPECT_EQ(checker.done(0, {5, 0, 0}), "");
  checker.begin(1, request("transfer 1 anna bill 1"));
  checker.begin(2, request("get 1 anna bill"));
  EXPECT_EQ(checker.done(2, {4, 100, 0}),
            "the answer is anna = 4, bill = 100, but after the earlier answers it can only be "
            "anna = 4, bill = 101; or anna = 5, bill = 100");
}

TEST(BalanceChecker, AnUnansweredWriteTakesEffectOnceAndARefusedOneNever) {
  BalanceChecker checker;
  size_t number = 2;
  const auto reads = [&](int64_t value) {
    checker.begin(++number, request("get 1 anna"));
    return checker.done(number, {value, 0, 0}).empty();
  };
  checker.begin(0, request("put 1 anna 1"));
  checker.begin(1, request("put 1 anna 2"));
  checker.refused(1);
  EXPECT_FALSE(reads(2));
  EXPECT_TRUE(reads(100));
  EXPECT_TRUE(reads(1));
  EXPECT_FALSE(reads(100));
}

// Each request takes effect at a drawn moment between its start and its answer.
TEST(BalanceChecker, AcceptsEveryTrueHistoryAndNoChangedAnswer) {
  const std::vector<std::string> kinds = {"put 1 anna ", "put 1 bill ", "transfer 1 anna bill ",
                                          "transfer 1 cleo anna "};
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Rng rng(seed);
    BalanceChecker checker;
    Balances state = {kFirstBalance, kFirstBalance, kFirstBalance};
    std::map<size_t, std::pair<Action, std::optional<Balances>>> open;
    for (size_t number = 0; number < 60; ++number) {
      if (open.size() < 4 && (open.empty() || rng.chance(1, 2))) {
        const std::string amount = std::to_string(rng.below(4));
        const std::string write = rng.pick(kinds) + amount;
        const Action action = request(rng.chance(1, 3) ? "get 1 anna bill cleo" : write);
        checker.begin(number, action);
        open[number].first = action;
        continue;
      }
      const auto one = std::next(open.begin(), static_cast<int>(rng.below(open.size())));
      auto& [action, seen] = one->second;
      if (!seen) {
        if (action.verb == Action::Verb::kPut) state.at(action.keys[0]) = action.number;
        if (action.verb == Action::Verb::kTransfer) {
          state.at(action.keys[0]) -= action.number;
          state.at(action.keys[1]) += action.number;
        }
        seen = state;
        continue;
      }
      Balances changed = *seen;
      changed.at(action.keys[0]) += 1000;
      ASSERT_NE(BalanceChecker(checker).done(one->first, changed), "") << seed;
      if (!rng.chance(1, 8)) {
        ASSERT_EQ(checker.done(one->first, *seen), "") << seed;
      }
      open.erase(one);
    }
    EXPECT_FALSE(checker.gave_up()) << seed;
  }
}

}  // namespace
}  // namespace drumlin::sim
