#include "lifecycle/rules.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include "base/rng.h"

namespace drumlin::lifecycle {
namespace {

constexpr Duration kDay = 24h;

WallTime at(Duration since_1970) {
  return WallTime(since_1970);
}

// An object of 15:00 that has a day ends at the midnight after the next one.
TEST(Lifecycle, EndsAtAMidnight) {
  EXPECT_EQ(due(at(15h), 1, kDay), at(48h));
  EXPECT_EQ(due(at(24h), 1, kDay), at(48h));
  EXPECT_EQ(due(at(24h + 1ns), 1, kDay), at(72h));
  EXPECT_EQ(due(at(7s), 3, 2s), at(14s)) << "short days, for tests";
}

Rule after_days(std::string id, std::string prefix, uint32_t days) {
  Rule out;
  out.id = std::move(id);
  out.enabled = true;
  out.filter.prefix = std::move(prefix);
  out.days = days;
  return out;
}

// 99999 days are a common way to say "keep it", and more than 64 bits of nanoseconds hold.
TEST(Lifecycle, APeriodBeyondTheEndOfTimeIsNeverDue) {
  const WallTime now = at(20'000 * kDay);
  EXPECT_EQ(due(now, 36'500, kDay), at(56'500 * kDay));
  WallTime before = now;
  for (uint32_t days = 86'700; days < 86'800; ++days) {  // the end is among them
    EXPECT_GE(due(now + 1h, days, kDay), before) << days;
    before = due(now + 1h, days, kDay);
  }
  EXPECT_EQ(before, kNeverDue);
  for (const uint32_t days : {99'999u, 213'504u, UINT32_MAX}) {
    EXPECT_EQ(due(now, days, kDay), kNeverDue) << days;
    EXPECT_EQ(expiry({after_days("keep", "", days)}, "k", 1, now, nullptr, kDay), std::nullopt);
  }
}

TEST(Lifecycle, TheFirstRuleToEndAnObjectCounts) {
  Rules rules = {after_days("late", "", 9), after_days("early", "a/", 2), after_days("off", "", 1)};
  rules[2].enabled = false;
  EXPECT_EQ(expiry(rules, "a/b", 1, at(0h), nullptr, kDay), (Expiry{at(48h), "early"}));
  EXPECT_EQ(expiry(rules, "b", 1, at(0h), nullptr, kDay), (Expiry{at(216h), "late"}));
  rules[0].date = at(24h);
  EXPECT_EQ(expiry(rules, "a/b", 1, at(0h), nullptr, kDay), (Expiry{at(24h), "late"}));
  EXPECT_EQ(expiry({rules[2]}, "b", 1, at(0h), nullptr, kDay), std::nullopt);
}

TEST(Lifecycle, AllConditionsOfAFilterHold) {
  Rule rule = after_days("r", "a", 1);
  rule.filter.tags = {{"k", "v"}, {"l", ""}};
  rule.filter.larger_than = 10;
  rule.filter.smaller_than = 20;
  const auto ends = [&](const char* key, uint64_t size, const Tags& tags) {
    return expiry({rule}, key, size, at(0h), &tags, kDay).has_value();
  };
  const Tags tags = {{"l", ""}, {"m", "n"}, {"k", "v"}};
  EXPECT_TRUE(ends("a", 11, tags));
  EXPECT_FALSE(ends("b", 11, tags));
  EXPECT_FALSE(ends("a", 10, tags));
  EXPECT_FALSE(ends("a", 20, tags));
  EXPECT_FALSE(ends("a", 11, {{"k", "v"}}));
  EXPECT_FALSE(ends("a", 11, {{"k", "V"}, {"l", ""}}));
  EXPECT_FALSE(expiry({rule}, "a", 11, at(0h), nullptr, kDay)) << "the tags are not known";
}

TEST(Lifecycle, RulesComeBackAsTheyWere) {
  Rng rng(3);
  const auto maybe = [&]() -> std::optional<uint32_t> {
    if (rng.below(2) == 0) return std::nullopt;
    return static_cast<uint32_t>(rng.below(1000));
  };
  for (int round = 0; round < 100; ++round) {
    Rules rules;
    for (uint64_t i = rng.below(4); i > 0; --i) {
      Rule& rule = rules.emplace_back(after_days("r" + std::to_string(i), "p", 1));
      rule.enabled = rng.below(2) == 0;
      rule.days = maybe();
      rule.noncurrent_days = maybe();
      rule.upload_days = maybe();
      rule.filter.larger_than = maybe();
      if (rng.below(2) == 0) rule.date = at(Duration(rng.next() >> 2));
      if (rng.below(2) == 0) rule.filter.tags = {{"a", "b"}};
    }
    const std::string bytes = encode(rules, "<document/>");
    const auto kept = decode(bytes);
    ASSERT_TRUE(kept.ok());
    EXPECT_EQ(kept->document, "<document/>");
    EXPECT_EQ(encode(kept->rules, kept->document), bytes);
    for (size_t end = 0; end + 11 < bytes.size(); ++end)
      EXPECT_FALSE(decode(bytes.substr(0, end)).ok()) << end;
  }
}

Rule moving(std::vector<Transition> transitions) {
  Rule out;
  out.enabled = true;
  out.transitions = std::move(transitions);
  return out;
}

constexpr Version kLargeObject{"k", kMinTransitionBytes, WallTime(15h)};

TEST(Transitions, TheOneThatBecameDueLastDecides) {
  const Rules rules = {moving({{"ICE", 3, {}}, {"WARM", 0, {}}}),
                       moving({{"COLD", 1, {}}, {"DATED", 0, at(72h)}})};
  const std::pair<Duration, std::string_view> cases[] = {
      {15h - 1ns, ""}, {15h, "WARM"},        {48h - 1ns, "WARM"}, {48h, "COLD"},
      {72h, "DATED"},  {96h - 1ns, "DATED"}, {96h, "ICE"}};
  for (const auto& [now, tier] : cases)
    EXPECT_EQ(due_tier(rules, kLargeObject, nullptr, at(now), kDay), tier) << now.count();
}

TEST(Transitions, NoncurrentOnesSpareTheCurrentAndTheKeptVersions) {
  const Rules rules = {moving({{"OLD", 1, {}, true, 2}, {"CURRENT", 1, {}}})};
  const std::string_view by_place[] = {"CURRENT", "", "", "OLD"};
  for (Version version = kLargeObject; version.place < 4; ++version.place)
    EXPECT_EQ(due_tier(rules, version, nullptr, at(48h), kDay), by_place[version.place]);
}

TEST(Transitions, SmallObjectsMoveOnlyByARuleWithItsOwnMinimum) {
  Rules rules = {moving({{"COLD", 0, {}}})};
  const Version small{"k", kMinTransitionBytes - 1};
  EXPECT_EQ(due_tier(rules, small, nullptr, at(48h), kDay), "");
  rules[0].filter.larger_than = 0;
  EXPECT_EQ(due_tier(rules, small, nullptr, at(48h), kDay), "COLD");
}

TEST(Transitions, NeedAnEnabledRuleWhoseFilterFits) {
  Rules rules = {moving({{"COLD", 0, {}}})};
  const auto tier = [&](const Tags* tags) {
    return due_tier(rules, kLargeObject, tags, at(48h), kDay);
  };
  const Tags none;
  rules[0].filter.tags = {{"a", "b"}};
  EXPECT_EQ(tier(&none), "");
  EXPECT_EQ(tier(&rules[0].filter.tags), "COLD");
  EXPECT_EQ(tier(nullptr), "COLD");
  rules[0].enabled = false;
  EXPECT_EQ(tier(nullptr), "");
  rules[0].enabled = true;
  rules[0].filter.prefix = "other";
  EXPECT_EQ(tier(nullptr), "");
}

// Earlier releases read only format 1.
TEST(Transitions, AreStoredInFormatTwoWhichOtherRulesDoNotUse) {
  Rules rules = {after_days("r", "p", 1)};
  EXPECT_EQ(encode(rules, "").front(), 1);
  rules.push_back(moving({{"COLD", 0, at(48h)}, {"ICE", 3, {}, true, 2}}));
  const std::string bytes = encode(rules, "<d/>");
  EXPECT_EQ(bytes.front(), 2);
  const StoredRules kept = decode(bytes).value();
  EXPECT_EQ(kept.document, "<d/>");
  EXPECT_EQ(kept.rules.at(0).days, 1U);
  const auto fields = [](const Transition& it) {
    return std::tuple(it.tier, it.days, it.date, it.noncurrent, it.keeps);
  };
  EXPECT_TRUE(
      std::ranges::equal(kept.rules.at(1).transitions, rules[1].transitions, {}, fields, fields));
  for (size_t end = 0; end + kept.document.size() < bytes.size(); ++end)
    EXPECT_FALSE(decode(bytes.substr(0, end)).ok()) << end;
  EXPECT_TRUE(decode('\3' + bytes.substr(1)).is(Code::kUnsupported));
}

}  // namespace
}  // namespace drumlin::lifecycle
