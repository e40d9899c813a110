// The feed of a followed bucket: an event for each change, and none without one.
#include <gtest/gtest.h>

#include "shard/feed/rows.h"
#include "shard/feed/types.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

using What = Event::What;

struct FeedTest : ::testing::Test {
  void SetUp() override {
    r.run(RaiseLevel{kNewestLevel, "a name"});
    r.open_row();
  }
  void follow(WallTime until, Versioning versioning = Versioning::kNever) {
    ReopenRow reopen{{"b", kIncarnation, ++epoch, false, versioning, {}, until}};
    ASSERT_EQ(r.run(reopen, {}, now).code, Code::kOk);
  }
  Reply write(const std::string& key, std::string_view body) {
    Command command = command_of(put(key, body, kIncarnation, epoch), {}, now);
    command.author = {"alice", Author::Means::kCopy};
    return r.apply(command);
  }
  Reply remove(const std::string& key) { return r.run(del(key, kIncarnation, epoch), {}, now); }
  ReadFeedReply read(uint64_t after, uint32_t limit = 100, const std::string& prefix = {}) const {
    const Query query = ReadFeed{"b", kIncarnation, after, limit, prefix, 0};
    return decode_read_feed_reply(r.shard.query(r.kv, encode_query(query)).value()).value();
  }

  Replica r;
  uint64_t epoch = 1;
  WallTime now = at(0) + 1h;
};

TEST_F(FeedTest, OnlyAFollowedBucketHasEvents) {
  write("k", "before");
  EXPECT_FALSE(r.applied.has_events);
  EXPECT_FALSE(read(0).records);
  follow(now + 1h);
  const uint64_t begun = r.shard.applied().value();
  const uint64_t version = write("k", "after").version;
  EXPECT_TRUE(r.applied.has_events);
  EXPECT_EQ(r.shard.last_event(), r.shard.applied());
  const ReadFeedReply reply = read(begun);
  EXPECT_TRUE(reply.records);
  EXPECT_EQ(reply.since, begun);
  EXPECT_EQ(reply.through, r.shard.applied().value());
  ASSERT_EQ(reply.items.size(), 1u);
  const Event& event = reply.items[0].event;
  EXPECT_EQ(event.what, What::kWritten);
  EXPECT_EQ(event.by, (Author{"alice", Author::Means::kCopy}));
  EXPECT_EQ(event.key, "k");
  EXPECT_EQ(event.version, version);
  EXPECT_EQ(event.size, 5u);
  EXPECT_EQ(event.time, now);
  EXPECT_EQ(event.before->size, 6u);
}

TEST_F(FeedTest, WhatChangesNothingIsNoEvent) {
  follow(now + 1h);
  remove("none");
  EXPECT_FALSE(r.applied.has_events);
  PutIf absent;
  static_cast<Put&>(absent) = put("k", "x", kIncarnation, epoch);
  absent.when.present = true;
  EXPECT_NE(r.run(absent, {}, now).code, Code::kOk);
  EXPECT_FALSE(r.applied.has_events);
  EXPECT_TRUE(read(r.shard.applied().value() - 2).items.empty());
}

TEST_F(FeedTest, EveryKindOfChangeIsAnEvent) {
  follow(now + 1h, Versioning::kEnabled);
  const uint64_t begun = r.shard.applied().value();
  const uint64_t first = write("k", "one").version;
  write("k", "two");
  r.run(SetTags{"b", kIncarnation, epoch, "k", {{"a", "b"}}}, {}, now);
  r.run(SetTags{"b", kIncarnation, epoch, "k", {{"a", "c"}}, first}, {}, now);
  r.run(SetLock{"b", kIncarnation, epoch, "k", {}, true, {ObjectLock::Mode::kNone, {}, true}}, {},
        now);
  remove("k");
  remove("never");
  r.run(DeleteIf{del("k", kIncarnation, epoch), {}, {}, first}, {}, now);
  std::vector<std::pair<What, bool>> seen;  // and whether it is about a marker
  for (const auto& item : read(begun).items) {
    ASSERT_TRUE(item.event.named);
    seen.emplace_back(item.event.what, item.event.named->marker);
  }
  EXPECT_EQ(seen, (std::vector<std::pair<What, bool>>{{What::kWritten, false},
                                                      {What::kWritten, false},
                                                      {What::kTagged, false},
                                                      {What::kTagged, false},
                                                      {What::kLockSet, false},
                                                      {What::kDeleted, true},
                                                      {What::kDeleted, true},
                                                      {What::kVersionDeleted, false}}));
}

TEST_F(FeedTest, TheEventsOfAnEntryAreNotDivided) {
  follow(now + 1h);
  const uint64_t begun = r.shard.applied().value();
  Batch batch;
  for (const char* key : {"a", "b", "c"}) {
    Operation& op = batch.operations.emplace_back();
    op.kind = Operation::Kind::kPut;
    op.bucket = "b";
    op.incarnation = kIncarnation;
    op.epoch = epoch;
    op.key = key;
    op.body = "x";
  }
  r.run(batch, {}, now);
  const uint64_t entry = r.shard.applied().value();
  write("d", "x");
  const ReadFeedReply first = read(begun, 1);
  EXPECT_EQ(first.items.size(), 3u);
  EXPECT_TRUE(first.more);
  EXPECT_EQ(first.through, entry);
  const ReadFeedReply rest = read(first.through, 1);
  ASSERT_EQ(rest.items.size(), 1u);
  EXPECT_EQ(rest.items[0].event.key, "d");
  EXPECT_FALSE(rest.more);
  EXPECT_EQ(read(begun, 100, "c").items.size(), 1u) << "only keys with the prefix";
}

TEST_F(FeedTest, AFeedThatHasEndedLeavesAGap) {
  follow(now + 1h);
  const uint64_t begun = r.shard.applied().value();
  write("k", "x");
  now += 2h;
  write("k", "unseen");
  EXPECT_FALSE(r.applied.has_events);
  EXPECT_FALSE(read(begun).records);
  follow(now + 1h);
  EXPECT_EQ(read(begun).since, r.shard.applied().value());
  EXPECT_TRUE(read(begun).items.empty());
  const uint64_t again = r.shard.applied().value();
  follow(now + 2h);
  EXPECT_EQ(read(again).since, again) << "a feed that is prolonged has no gap";
}

TEST_F(FeedTest, OldEventsAreRemoved) {
  follow(now + 10h);
  const uint64_t begun = r.shard.applied().value();
  write("k", "1");
  const uint64_t first = r.shard.applied().value();
  now += 1h;
  write("k", "2");
  write("k", "3");
  FeedLimits limits{30min, 1u << 20};
  const auto trims = feeds_to_trim(r.kv, r.shard.keys(), limits, now).value();
  ASSERT_EQ(trims.size(), 1u);
  EXPECT_EQ(trims[0].bucket, "b");
  EXPECT_EQ(r.run(trims[0], {}, now).detail, Detail::kNone);
  EXPECT_EQ(read(begun).since, first);
  EXPECT_EQ(read(first).items.size(), 2u);
  EXPECT_TRUE(feeds_to_trim(r.kv, r.shard.keys(), limits, now).value().empty());
  limits.bytes = 100;  // less than two events have
  EXPECT_EQ(r.run(feeds_to_trim(r.kv, r.shard.keys(), limits, now).value().at(0), {}, now).code,
            Code::kOk);
  EXPECT_LE(read(r.shard.applied().value()).items.size(), 1u);
  // Of a bucket that is gone nothing stays.
  r.run(row_as<CloseRowIfEmpty>(kIncarnation, epoch));
  r.run(row(kIncarnation + 1), {}, now);
  for (const TrimFeed& trim : feeds_to_trim(r.kv, r.shard.keys(), limits, now).value())
    r.run(trim, {}, now);
  EXPECT_TRUE(feeds_to_trim(r.kv, r.shard.keys(), limits, now + 100h).value().empty());
}

// As when a fail-back brings the bucket back while the command is on its way.
TEST(Feed, ATrimForABucketThatSeemedGoneRemovesNothing) {
  Replica r;
  r.run(RaiseLevel{kEventOrigins, "a name"});
  r.open_row();
  r.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, at(0) + 1h}});
  ASSERT_EQ(r.apply(command_of(put("k", "x", kIncarnation, 2), {}, at(0))).code, Code::kOk);
  const Query query = ReadFeed{"b", kIncarnation, r.shard.applied().value() - 1, 1, {}, 0};
  EXPECT_EQ(r.run(TrimFeed{{}, kIncarnation}, {}, at(0)).code, Code::kOk);
  const auto reply = decode_read_feed_reply(r.shard.query(r.kv, encode_query(query)).value());
  EXPECT_EQ(reply->items.size(), 1U);
}

TEST(Feed, EventsHaveDetailsOnlyFromTheirLevelOn) {
  for (const uint32_t level : {kEventDetails - 1, kEventDetails}) {
    Replica r;
    r.run(RaiseLevel{level, "a name"});
    r.open_row();
    r.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, at(0) + 1h}});
    Put described = put("k", "x", kIncarnation, 2);
    described.attributes.headers = {{"Content-Type", "text/plain"}};
    described.attributes.user = {{"a", "b"}};
    Command command = command_of(described, {}, at(0));
    command.author = {"alice", Author::Means::kRequest, "192.0.2.1"};
    ASSERT_EQ(r.apply(command).code, Code::kOk);
    const Query query = ReadFeed{"b", kIncarnation, r.shard.applied().value() - 1, 1, {}, 0};
    const auto reply = decode_read_feed_reply(r.shard.query(r.kv, encode_query(query)).value());
    const Event& event = reply->items.at(0).event;
    const bool has = level == kEventDetails;
    EXPECT_EQ(event.by.address, has ? "192.0.2.1" : "");
    EXPECT_EQ(event.content_type, has ? "text/plain" : "");
    EXPECT_EQ(event.user, has ? described.attributes.user : Pairs());
  }
}

TEST(Feed, AQueryNamesTheNodeToNotify) {
  EXPECT_EQ(node_to_tell(encode_query(Query(ReadFeed{"b", kIncarnation, 0, 10, {}, 3}))), 3u);
  EXPECT_FALSE(node_to_tell(encode_query(Query(ReadFeed{"b", kIncarnation, 0, 10, {}, 0}))));
  EXPECT_FALSE(node_to_tell(encode_query(Query(GetBucket{"b"}))));
}

}  // namespace
}  // namespace drumlin::shard::test
