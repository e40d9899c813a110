// Histories of keys, ranges and counters. Most tests have an anomaly, and a legal history that
// differs from it in one answer.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sim/check/serial/mirror.h"
#include "sim/check/serial/search.h"

namespace drumlin::sim::serial {
namespace {

using Kind = Operation::Kind;
using When = Condition::Kind;
using History = std::vector<Call>;

constexpr uint64_t kEnoughSteps = 100'000;

Selection range(std::string prefix) {
  return {std::move(prefix), true};
}

Operation put(std::string key, std::string value, uint64_t version = 0, Condition when = {}) {
  return {Kind::kPut, {std::move(key)}, std::move(when), std::move(value), {}, {{}, version}};
}

Operation add(std::string amount, uint64_t version = 0, std::optional<std::string> sum = {}) {
  return {Kind::kAdd, {"n"}, {}, std::move(amount), {}, {{}, version, 0, std::move(sum)}};
}

Operation erase(Selection what, std::optional<uint64_t> count = {}) {
  return {.kind = Kind::kDelete, .what = std::move(what), .count = count};
}

Operation list(Selection what, Page page) {
  return {.kind = Kind::kRead, .what = std::move(what), .page = std::move(page)};
}

Operation get(const Item& item) {
  return list({item.key}, {{item}});
}

Operation check(Selection what, Condition when) {
  return {Kind::kCheck, std::move(what), std::move(when)};
}

Page page(std::vector<Item> items) {
  return {std::move(items)};
}

Call done(uint64_t begun, uint64_t ended, std::vector<Operation> operations) {
  return {.begun = begun, .ended = ended, .operations = std::move(operations)};
}

Call with_outcome(Call::Outcome outcome, Call call) {
  call.outcome = outcome;
  return call;
}

Call refused(uint64_t begun, uint64_t ended, std::vector<Operation> operations) {
  return with_outcome(Call::Outcome::kRefused, done(begun, ended, std::move(operations)));
}

Call unknown(uint64_t begun, std::vector<Operation> operations) {
  return with_outcome(Call::Outcome::kUnknown, done(begun, begun, std::move(operations)));
}

bool legal(History history, Call last) {
  history.push_back(std::move(last));
  const Ruling ruling = search(history, kEnoughSteps);
  EXPECT_NE(ruling.kind, Ruling::Kind::kGaveUp);
  return ruling.kind == Ruling::Kind::kLegal;
}

TEST(SerializabilityTest, Phantom) {
  const Page seen = page({{"a/1", 1}});
  const Operation unchanged = check(range("a/"), {When::kDigest, 0, seen});
  const History before = {done(1, 2, {put("a/1", "x", 1)}), done(3, 4, {list(range("a/"), seen)}),
                          done(5, 7, {put("a/2", "y", 1)})};
  EXPECT_FALSE(legal(before, done(8, 9, {unchanged, put("total", "1", 1)})));
  EXPECT_TRUE(legal(before, refused(8, 9, {unchanged})));
  EXPECT_TRUE(legal(before, done(6, 9, {unchanged, put("total", "1", 1)})));
}

TEST(SerializabilityTest, WriteSkewOverARange) {
  const Operation empty = check(range("a/"), {When::kAbsent});
  const History before = {done(1, 4, {empty, put("a/1", "x", 1)})};
  EXPECT_FALSE(legal(before, done(2, 3, {empty, put("a/2", "y", 1)})));
  EXPECT_TRUE(legal(before, refused(2, 3, {empty})));
  EXPECT_TRUE(legal(before, done(2, 3, {empty, put("a0", "y", 1)})));
}

TEST(SerializabilityTest, RefusalNeedsAFailedCondition) {
  const History before = {done(1, 2, {put("a/1", "x", 1)})};
  EXPECT_FALSE(legal(before, refused(3, 4, {check(range("a/"), {When::kPresent})})));
  EXPECT_TRUE(legal(before, refused(3, 4, {check(range("b/"), {When::kPresent})})));
}

TEST(SerializabilityTest, FracturedList) {
  const History before = {done(1, 2, {put("a", "1", 1), put("b", "1", 1)}),
                          done(3, 6, {put("a", "2", 2), put("b", "2", 2)})};
  const auto shows = [&](const Item& a, const Item& b) {
    return legal(before, done(4, 5, {list(range(""), page({a, b}))}));
  };
  EXPECT_FALSE(shows({"a", 2}, {"b", 1}));
  EXPECT_FALSE(shows({"a", 1, 1, "1"}, {"b", 1, 1, "2"}));
  EXPECT_TRUE(shows({"a", 1}, {"b", 1}));
  EXPECT_TRUE(shows({"a", 2}, {"b", 2}));
}

TEST(SerializabilityTest, ListThatBreaksRealTimeOrder) {
  const Call only_b = done(1, 9, {list(range(""), page({{"b", 1}}))});
  EXPECT_FALSE(legal({done(2, 3, {put("a", "x", 1)}), done(4, 5, {put("b", "y", 1)})}, only_b));
  EXPECT_TRUE(legal({done(2, 4, {put("a", "x", 1)}), done(3, 5, {put("b", "y", 1)})}, only_b));
}

TEST(SerializabilityTest, OrderBoundsLimitAndDelimiter) {
  const History before = {
      done(1, 2, {put("a", "", 1), put("b/1", "", 1), put("b/2", "", 1), put("c", "", 1)})};
  const auto gives = [&](const Selection& what, const Page& shown) {
    return legal(before, done(3, 4, {list(what, shown)}));
  };
  const Selection down{.range = true, .after = "c", .limit = 2, .descending = true};
  EXPECT_TRUE(gives(down, {{{"b/2"}, {"b/1"}}, {}, true}));
  EXPECT_FALSE(gives(down, {{{"b/2"}, {"b/1"}}, {}, false}));
  EXPECT_FALSE(gives(down, {{{"b/1"}, {"b/2"}}, {}, true}));
  const Selection folded{.range = true, .before = "c", .limit = 2, .delimiter = "/"};
  EXPECT_TRUE(gives(folded, {{{"a"}}, {"b/"}, false}));
  EXPECT_FALSE(gives(folded, {{{"a"}}, {}, false}));
}

TEST(SerializabilityTest, DeletionByPrefixIsAtomic) {
  const Call fill = done(1, 2, {put("a/1", "x", 1), put("a/2", "y", 1), put("a0", "z", 1)});
  EXPECT_TRUE(legal({fill}, done(3, 4, {erase(range("a/"), 2)})));
  EXPECT_FALSE(legal({fill}, done(3, 4, {erase(range("a/"), 3)})));
  const Call replace = done(3, 4, {put("a/1", "new", 2), erase(range("a/"), 1)});
  EXPECT_TRUE(legal({fill, replace}, done(5, 6, {list(range("a/"), page({{"a/1", 2, 1}}))})));
  const History before = {fill, unknown(3, {erase(range("a/"))})};
  EXPECT_TRUE(legal(before, done(4, 5, {list(range("a"), page({{"a0"}}))})));
  EXPECT_FALSE(legal(before, done(4, 5, {list(range("a"), page({{"a/2"}, {"a0"}}))})));
}

TEST(SerializabilityTest, LostAdd) {
  const History before = {done(1, 4, {add("5", 1, "5")})};
  EXPECT_FALSE(legal(before, done(2, 3, {add("-0.25", 2, "-0.25")})));
  EXPECT_TRUE(legal(before, done(2, 3, {add("-0.25", 2, "4.75")})));
}

TEST(SerializabilityTest, DoubledAdd) {
  const History before = {done(1, 2, {add("10", 1, "10")}), unknown(3, {add("1")})};
  EXPECT_FALSE(legal(before, done(4, 5, {get({"n", 3, 1, "12"})})));
  EXPECT_TRUE(legal(before, done(4, 5, {get({"n", 3, 1, "11"})})));
  EXPECT_TRUE(legal(before, done(4, 5, {get({"n", 1, 1, "10"})})));
}

TEST(SerializabilityTest, AddNeedsANumber) {
  const Call failed = with_outcome(Call::Outcome::kNotANumber, done(3, 4, {add("1")}));
  EXPECT_TRUE(legal({done(1, 2, {put("n", "text", 1)})}, failed));
  EXPECT_FALSE(legal({done(1, 2, {put("n", "7", 1)})}, failed));
  EXPECT_FALSE(legal({done(1, 2, {put("n", "text", 1)})}, done(3, 4, {add("1", 2, "1")})));
}

TEST(SerializabilityTest, StaleFencingToken) {
  const auto fenced = [](uint64_t token) {
    return done(9, 10, {check({"lock"}, {When::kCreated, token}), put("data", "x", 1)});
  };
  const History renewed = {done(1, 2, {put("lock", "me", 3)}), done(3, 4, {put("lock", "me", 5)})};
  EXPECT_TRUE(legal(renewed, fenced(3)));
  EXPECT_FALSE(legal(renewed, fenced(5)));
  const History taken = {done(1, 2, {put("lock", "me", 3)}), done(3, 4, {erase({"lock"})}),
                         done(5, 6, {put("lock", "you", 5, {When::kAbsent})})};
  EXPECT_FALSE(legal(taken, fenced(3)));
  EXPECT_TRUE(legal(taken, fenced(5)));
}

TEST(SerializabilityTest, UnansweredWriteTakesEffectOnceAndNotBeforeItBegan) {
  const History before = {done(1, 2, {put("a", "old", 4)}), unknown(5, {put("a", "new")}),
                          done(6, 7, {get({"a", 4, 4, "old"})})};
  EXPECT_TRUE(legal(before, done(8, 9, {get({"a", 9, 4, "new"})})));
  EXPECT_FALSE(legal(before, done(3, 4, {get({"a", 9, 4, "new"})})));
  EXPECT_FALSE(legal(before, done(8, 9, {get({"a", 3, 4, "new"})})));
  History seen = before;
  seen.push_back(done(8, 9, {get({"a", 9, 4, "new"})}));
  EXPECT_FALSE(legal(seen, done(10, 11, {get({"a", 10, 4, "new"})})));
  EXPECT_FALSE(legal(seen, done(10, 11, {get({"a", 4, 4, "old"})})));
}

TEST(SerializabilityTest, VersionsGrowExceptWithinABatch) {
  const History before = {done(1, 4, {add("1", 7, "1")})};
  Call second = done(1, 4, {add("1", 7, "2")});
  EXPECT_FALSE(legal(before, second));
  second.shares_version = true;
  EXPECT_TRUE(legal(before, second));
}

TEST(SerializabilityTest, SearchIsBounded) {
  History history;
  for (uint64_t i = 1; i <= 30; ++i)
    history.push_back(unknown(i, {put(std::to_string(i), "x")}));
  history.push_back(done(40, 41, {get({"never written"})}));
  const Ruling ruling = search(history, 1000);
  EXPECT_EQ(ruling.kind, Ruling::Kind::kGaveUp);
  EXPECT_LE(ruling.steps, 1000 + history.size());
}

TEST(SerializabilityTest, ExplanationShowsOnlyTheAnomaly) {
  const History history = {done(1, 2, {put("a/0", "w", 1)}),
                           done(3, 4, {put("other", "z", 1)}),
                           done(5, 12, {list(range("a/"), page({{"a/0", 1}, {"a/2", 3}}))}),
                           done(6, 7, {put("a/1", "x", 2)}),
                           done(8, 9, {put("a/2", "y", 3)}),
                           done(13, 14, {put("a/3", "later", 4)})};
  const Ruling ruling = search(history, kEnoughSteps);
  ASSERT_EQ(ruling.kind, Ruling::Kind::kIllegal);
  EXPECT_EQ(explain(history, ruling),
            "no serial order explains this answer: "
            "[5..12] client 0 at 0.000000 s: read a/* -> {a/0@1 a/2@3} | earlier state: {} | "
            "[1..2] client 0 at 0.000000 s: put a/0 w -> @1 | "
            "[6..7] client 0 at 0.000000 s: put a/1 x -> @2 | "
            "[8..9] client 0 at 0.000000 s: put a/2 y -> @3");
}

TEST(MirrorTest, ChangesMustContinueTheList) {
  const Mirror listed(page({{"a", 5}}));
  EXPECT_NE(Mirror(listed).apply({"a", 3, 5}), "") << "the list has shown it";
  EXPECT_NE(Mirror(listed).apply({"a", 6, 7}), "") << "version 6 is missing";
  EXPECT_NE(Mirror(listed).apply({"b", 2, 4, true}), "") << "the list has shown the deletion";
  Mirror mirror = listed;
  EXPECT_EQ(mirror.apply({"a", 5, 6, true}), "");
  EXPECT_EQ(mirror.apply({"b", 0, 7}), "");
  EXPECT_EQ(mirror.compare(page({{"b", 7}})), "");
  EXPECT_NE(mirror.compare(page({{"b", 7}, {"c", 8}})), "");
  EXPECT_NE(mirror.compare(page({})), "");
}

}  // namespace
}  // namespace drumlin::sim::serial
