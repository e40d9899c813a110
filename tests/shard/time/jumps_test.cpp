// What ends in a shard, and when, after the clocks have jumped.
#include <gtest/gtest.h>

#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

constexpr Duration kYear = 365 * 24h;

struct JumpsTest : ::testing::Test {
  void SetUp() override {
    r.open_row();
    r.run(RaiseLevel{kTimeBounds, "a name"}, {}, at(0s));
  }
  static WallTime at(Duration later) { return WallTime(50 * kYear + later); }
  // An entry whose leader has measured `elapsed`, while the clocks have this error.
  Reply run(Payload payload, Duration elapsed, Duration error = {}) {
    Command command = command_of(std::move(payload), {}, at(elapsed + error));
    if (error != 0s) command.doubt = {at(elapsed + std::min<Duration>(error, 0s)), at(elapsed)};
    return r.apply(command);
  }
  static Put lasting(const std::string& key, Duration life) {
    Put out = put(key, "1");
    out.attributes.ttl_ms = static_cast<uint64_t>(to_ms(life));
    return out;
  }
  bool exists(const std::string& key, Duration elapsed, Duration error = {}) {
    run(ExpireObjects(), elapsed, error);
    return r.get(key).object.has_value();
  }
  // The write of a renamed object, whose expiry was read as a date.
  static Operation moved(WallTime expires) {
    Operation op;
    op.kind = Operation::Kind::kPut;
    op.bucket = "b";
    op.incarnation = kIncarnation;
    op.epoch = 1;
    op.key = "moved";
    op.modified = expires - 1h;
    op.attributes.ttl_ms = 3'600'000;
    return op;
  }
  const txn::TransactionId id{8, 1, 2, 3};
  Replica r;
};

TEST_F(JumpsTest, ATimeInThePastIsNotCountedAgain) {
  run(lasting("k", 1h), 0s);
  run(CorrectTime(), 20s, -kYear);
  EXPECT_EQ(r.shard.time(), (LogTime{at(20s - kYear), at(20s)}));
  EXPECT_TRUE(exists("k", 40s));
  EXPECT_TRUE(exists("k", 59min));
  EXPECT_FALSE(exists("k", 1h));
}

TEST_F(JumpsTest, AJumpForwardEndsNothingUntilItCounts) {
  run(lasting("minute", 1min), 0s);
  run(lasting("month", 720h), 0s);
  EXPECT_TRUE(exists("minute", 59s, kYear));
  EXPECT_FALSE(exists("minute", 60s, kYear));
  EXPECT_TRUE(exists("month", 61s, kYear));
  EXPECT_FALSE(exists("month", kYear + 1h));
}

TEST_F(JumpsTest, WhatIsWrittenMeanwhileSurvivesWhenTheJumpCounts) {
  run(lasting("k", 2h), 1s, kYear);
  EXPECT_TRUE(exists("k", kYear + 2h));
  EXPECT_FALSE(exists("k", kYear + 2h + 1s));
}

TEST_F(JumpsTest, AfterABriefJumpANewObjectHasItsTrueEnd) {
  run(put("other", "1"), 1s, 10min);
  run(lasting("k", 32s), 2s);
  EXPECT_EQ(r.get("k").object.value().expires, at(34s));
  EXPECT_TRUE(exists("k", 33s));
  EXPECT_FALSE(exists("k", 34s));
}

TEST_F(JumpsTest, AReaderGetsTheExpiryAsADate) {
  run(CorrectTime(), 1s, -kYear);
  run(lasting("k", 32s), 2s, -kYear);
  EXPECT_EQ(r.get("k").object.value().expires, at(34s - kYear));
  EXPECT_TRUE(exists("k", 33s, -kYear));
  EXPECT_FALSE(exists("k", 34s, -kYear));
}

TEST_F(JumpsTest, AnIdleShardGivesTheTrueExpiryOnceTheClocksAreCorrected) {
  run(lasting("k", 1h), 0s);
  run(CorrectTime(), 20s, -kYear);
  const auto ask = [&](const Query& query) {
    return r.shard.query(r.kv, with_max_ahead(encode_query(query), 0s)).value();
  };
  const auto one = decode_get_object_reply(ask(GetObject{"b", kIncarnation, 1, "k"})).value();
  EXPECT_EQ(one.object.value().expires, at(1h));
  const auto all = decode_get_objects_reply(ask(GetObjects{"b", kIncarnation, 1, {"k"}})).value();
  EXPECT_EQ(all.items.at(0).object.value().expires, at(1h));
}

TEST_F(JumpsTest, AnObjectSurvivesAMoveToAShardWhoseDateIsNotSetBackYet) {
  run(Prepare{id, {8}, {moved(at(1h - kYear))}, false, {}, /*staged=*/true}, 20s, -kYear);
  run(Finish{id, true}, 21s, -kYear);
  EXPECT_TRUE(exists("moved", 59min, -kYear));
  EXPECT_FALSE(exists("moved", 1h, -kYear));
}

TEST_F(JumpsTest, AnObjectSurvivesACorrectionBetweenPrepareAndCommit) {
  run(CorrectTime(), 20s, -kYear);
  run(Prepare{id, {8}, {moved(at(1h - kYear))}, false, {}, /*staged=*/true}, 21s, -kYear);
  run(Finish{id, true}, 22s);
  EXPECT_TRUE(exists("moved", 59min));
  EXPECT_FALSE(exists("moved", 1h));
}

TEST_F(JumpsTest, AnErrorThatCountedAtAStandbyEndsNothingAfterASwitch) {
  run(lasting("k", 1h), 0s);
  run(SetSite{1, SiteRole::kStandby, 1, 1}, 0s);
  run(Audit(), 8h);
  run(CorrectTime(), 8h + 1min, -8h);
  run(SetSite{2, SiteRole::kPrimary, 2, 0}, 8h + 2min, -8h);
  EXPECT_TRUE(exists("k", 59min));
  EXPECT_FALSE(exists("k", 1h));
}

TEST_F(JumpsTest, ALeaseDoesNotOutlastAnInstantThatAStandbyTookBack) {
  run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, {}, {"g"}}}, 0s);
  const LeaseFeed lease{kIncarnation, "g", 1000};
  ASSERT_EQ(run(lease, kYear).code, Code::kOk);
  run(SetSite{1, SiteRole::kStandby, 1, 1}, kYear + 1min, -kYear);
  run(SetSite{2, SiteRole::kPrimary, 2, 0}, kYear + 2min, -kYear);
  EXPECT_EQ(run(lease, 3min).code, Code::kOk);
}

TEST_F(JumpsTest, AnAnswerIsKeptAcrossTheMomentAtWhichAJumpCounts) {
  PutIf once;
  static_cast<Put&>(once) = put("k", "1");
  once.when.absent = true;
  once.request = {0, 1};
  const Reply first = run(once, 59min, kYear);
  EXPECT_EQ(run(once, kYear + 61min).version, first.version);
  EXPECT_EQ(run(once, kYear + 75min).code, Code::kFailedPrecondition);
}

TEST(TimesThatDiffer, AnObjectKeepsItsRemainingLifeWhenTheLevelRises) {
  const auto at = [](Duration later) { return WallTime(50 * kYear + later); };
  Replica r;
  r.open_row();
  r.run(RaiseLevel{kChangeFeeds, "a name"}, {}, at(kYear));
  r.run(CorrectTime(), {}, at(0s));
  Put hour = put("k", "1");
  hour.attributes.ttl_ms = 3'600'000;
  r.run(hour, {}, at(0s));
  r.run(RaiseLevel{kTimeBounds, "a name"}, {}, at(0s));
  EXPECT_EQ(r.get("k").object.value().expires, at(1h));
  for (const Duration elapsed : {59min, 60min}) {
    Command command = command_of(ExpireObjects(), {}, at(elapsed));
    command.doubt = {at(elapsed), at(kYear + elapsed)};
    r.apply(command);
    EXPECT_EQ(r.get("k").object.has_value(), elapsed < 1h);
  }
}

TEST(StampWithDoubt, ACommandThatIsProposedAgainLosesItsEarlierDoubt) {
  const std::string plain = encode(command_of(put("k", "body"), {}, WallTime(2s)));
  Buffer encoded(plain);
  const TimeDoubt doubt{WallTime(1s), WallTime(3s)};
  ASSERT_TRUE(stamp(encoded, {WallTime(1h), doubt}).ok());
  EXPECT_EQ(decode_command(encoded.view()).value().doubt, doubt);
  EXPECT_EQ(level_of(encoded.view()), kTimeBounds);
  ASSERT_TRUE(stamp(encoded, {WallTime(2s)}).ok());
  EXPECT_EQ(encoded.view(), plain);
}

}  // namespace
}  // namespace drumlin::shard::test
