// Cursors and leases of consumers, and what a partition keeps for them.
#include <gtest/gtest.h>

#include "base/format/archive.h"
#include "shard/invariants/check_rows.h"
#include "shard/upkeep.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct ConsumersTest : ::testing::Test {
  void SetUp() override {
    r.run(RaiseLevel{kNewestLevel, "a name"});
    r.open_row();
  }
  void declare(std::vector<std::string> names, WallTime watched = {},
               Versioning versioning = Versioning::kNever) {
    ASSERT_EQ(
        r.run(
             ReopenRow{
                 {"b", kIncarnation, ++epoch, false, versioning, {}, watched, std::move(names)}},
             {}, now)
            .code,
        Code::kOk);
  }
  Reply write(const std::string& key) {
    return r.run(put(key, "body", kIncarnation, epoch), {}, now);
  }
  std::string ask(const Query& query) const {
    return r.shard.query(r.kv, encode_query(query)).value();
  }
  ReadConsumersReply read(const std::string& name, std::optional<FeedCursor> after = {}) const {
    return decode_read_consumers_reply(
               ask(ReadConsumers{"b", kIncarnation, epoch, name, 100, after}))
        .value();
  }
  Reply lease() { return r.run(LeaseFeed{kIncarnation, "g", 1000}, {}, now); }
  // Of a group with a limit of two attempts, after any earlier lease has expired.
  Reply lease_for(LeaseFor purpose) {
    now += 1s;
    return r.run(
        LeaseFeed{kIncarnation, "g", 1000, 0, LeaseTerms{"b", {"", 2}, 100, purpose, true}}, {},
        now);
  }
  ReadConsumersReply read_leased() const {
    ReadConsumers query{"b", kIncarnation, epoch, "g", 100};
    query.only_leased = true;
    return decode_read_consumers_reply(ask(query)).value();
  }
  Code ack(const std::string& name, FeedCursor through, uint64_t lease = 0, uint64_t saved = 0) {
    const uint64_t id = read(name).consumers.at(0).consumer.id;
    return r.run(AckFeed{"b", kIncarnation, name, id, lease, through, 0, {}, saved}, {}, now).code;
  }
  // The number of bodies that were deleted.
  size_t upkeep(const FeedLimits& limits = {}) {
    size_t bodies = 0;
    const auto commands = upkeep_of(r.kv, r.shard.keys(), r.shard.site(), limits, now);
    for (const Payload& each : commands.value()) {
      r.run(each, {}, now);
      bodies += r.applied.bodies.size();
    }
    return bodies;
  }
  Operation operation(const std::string& key) const {
    return {Operation::Kind::kPut, "b", kIncarnation, epoch, key, {}, {}, "body"};
  }

  Replica r;
  uint64_t epoch = 1;
  WallTime now = at(0) + 1h;
};

TEST_F(ConsumersTest, ALateAcknowledgementCountsButLeavesTheNextLease) {
  declare({"g"});
  write("k");
  const uint64_t first = lease().version;
  EXPECT_EQ(lease().code, Code::kFailedPrecondition);
  now += 1s;
  const Reply second = lease();
  EXPECT_EQ(second.code, Code::kOk);
  EXPECT_EQ(ack("g", read("g").through, first), Code::kOk);
  EXPECT_TRUE(read("g").items.empty());
  EXPECT_EQ(lease().code, Code::kFailedPrecondition);
  EXPECT_EQ(ack("g", {}, second.version), Code::kOk);
  EXPECT_TRUE(read("g").items.empty());
  EXPECT_EQ(lease().code, Code::kOk);
  EXPECT_EQ(ack("g", {1, 2}), Code::kInvalidArgument);
}

TEST_F(ConsumersTest, GroupsOfOneEpochRefuseTheReceiptsOfEachOther) {
  declare({"group:g", "group:h"});
  write("k");
  const uint64_t leased = r.run(LeaseFeed{kIncarnation, "group:g", 1000}, {}, now).version;
  const ReadConsumersReply pulled = read("group:g");
  AckFeed receipt{"b",    kIncarnation,  "group:h", pulled.consumers.at(0).consumer.id,
                  leased, pulled.through};
  EXPECT_EQ(r.run(receipt, {}, now).code, Code::kNotFound);
  EXPECT_EQ(read("group:h").items.size(), 1u);
  receipt.consumer = "group:g";
  EXPECT_EQ(r.run(receipt, {}, now).code, Code::kOk);
}

TEST_F(ConsumersTest, ALeaseCanEndWhileLogTimeStandsStill) {
  declare({"g"});
  const LeaseFeed next{kIncarnation, "g", 1000, lease().version};
  EXPECT_EQ(r.run(next, {}, now - 1h).code, Code::kOk);
  EXPECT_EQ(r.run(next, {}, now - 1h).code, Code::kFailedPrecondition);
}

TEST_F(ConsumersTest, AnExtensionNeverShortensALeaseAndRestartsItsTiming) {
  declare({"g"});
  const uint64_t first = lease().version;
  for (const uint32_t ms : {5000U, 1U})
    EXPECT_EQ(r.run(ExtendLease{kIncarnation, "g", epoch, first, ms}, {}, now).code, Code::kOk);
  now += 4s;
  EXPECT_EQ(r.run(LeaseFeed{kIncarnation, "g", 1000, first}, {}, now).code,
            Code::kFailedPrecondition);
  now += 1s;
  EXPECT_EQ(lease().code, Code::kOk);
  EXPECT_EQ(r.run(ExtendLease{kIncarnation, "g", epoch, first, 1}, {}, now).code,
            Code::kFailedPrecondition);
}

TEST_F(ConsumersTest, TheEventsOfAFailedEntryAreRetriedOneAtATime) {
  declare({"g"});
  r.run(Batch{{operation("good"), operation("bad"), operation("last")}, false, {}});
  ASSERT_EQ(lease_for(LeaseFor::kBatch).code, Code::kOk);
  write("after the lease");
  EXPECT_EQ(read_leased().items.size(), 3u);
  EXPECT_EQ(lease_for(LeaseFor::kBatch).code, Code::kFailedPrecondition);
  const uint64_t retry = lease_for(LeaseFor::kRetry).version;
  ASSERT_EQ(read_leased().items.size(), 1u);
  ack("g", read_leased().through, retry);
  EXPECT_EQ(lease_for(LeaseFor::kSetAside).code, Code::kFailedPrecondition);
  ASSERT_EQ(lease_for(LeaseFor::kRetry).code, Code::kOk);
  ASSERT_EQ(lease_for(LeaseFor::kSetAside).code, Code::kOk);
  ASSERT_EQ(read_leased().items.size(), 1u);
  EXPECT_EQ(read_leased().items[0].event.key, "bad");
  const Attempts attempts = read("g").consumers.at(0).consumer.attempts;
  EXPECT_EQ((std::vector{attempts.of(2), attempts.of(3), attempts.of(4)}),
            (std::vector<uint32_t>{2, 1, 0}));
}

TEST_F(ConsumersTest, ALeaseReportsEventsThatWereRemoved) {
  declare({"g"});
  write("a");
  upkeep({1s, 1, 1});
  lease_for(LeaseFor::kBatch);
  write("b");
  EXPECT_EQ(read_leased().missed, 1u);
  ack("g", read_leased().through);
  EXPECT_EQ(read("g").items.size(), 1u);
  EXPECT_EQ(read("g").missed, 0u);
}

TEST_F(ConsumersTest, AResentEventIsForOneConsumer) {
  declare({"g", "backup:1"});
  write("k");
  r.run(ResendEvent{"b", kIncarnation, "g", read("g").items.at(0).event}, {}, now);
  EXPECT_EQ(read("g").items.size(), 2u);
  EXPECT_EQ(read("backup:1").items.size(), 1u);
  EXPECT_EQ(read("backup:1").missed, 0u);
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
}

TEST(Attempts, GrowWithEachDeliveryInBoundedSpace) {
  Attempts attempts;
  for (uint32_t last = 1; last <= 100; ++last) {
    attempts.count(last);
    EXPECT_EQ(attempts.of(1), last);
    EXPECT_EQ(attempts.of(last), 1u);
  }
  EXPECT_EQ(attempts.ranges.size(), Attempts::kMaxRanges);
}

TEST_F(ConsumersTest, AShardListsThoseThatAreBehind) {
  const auto list = [this](const ListBacklogs& query) {
    return decode_value<BacklogPage>(ask(query), "page").value();
  };
  declare({"fast", "slow"});
  EXPECT_EQ(list({}).consumers, Pairs());
  write("k");
  ack("fast", read("fast").through);
  const BacklogPage page = list({});
  EXPECT_EQ(page.consumers, (Pairs{{"b", "slow"}}));
  EXPECT_EQ(list({"b"}).consumers, Pairs());
  EXPECT_EQ(list({{}, page.applied}).consumers, Pairs());
  write("k");
  EXPECT_EQ(list({{}, page.applied}).consumers.size(), 2U);
}

TEST_F(ConsumersTest, CanBeDeletedOnAFullDisk) {
  EXPECT_TRUE(takes_space(encode(command_of(Configure{"b", 1, 1, "group:g", "/", true}))));
  EXPECT_FALSE(takes_space(encode(command_of(Configure{"b", 1, 1, "group:g", ""}))));
}

TEST_F(ConsumersTest, ACursorCanLieWithinAnEntry) {
  declare({"g"});
  const uint64_t entry = r.run(Batch{{operation("a"), operation("b")}, false, {}}).version;
  ack("g", {entry, 1});
  upkeep();
  ASSERT_EQ(read("g").items.size(), 1u);
  EXPECT_EQ(read("g").items[0].event.key, "b");
  EXPECT_EQ(read("g").missed, 0u);
}

TEST_F(ConsumersTest, EventsStayForTheSlowestConsumerUpToTheLimit) {
  declare({"fast", "slow"});
  write("a");
  write("b");
  ack("fast", read("fast").through);
  now += 1000h;
  upkeep({1s, 1});
  EXPECT_EQ(read("slow").items.size(), 2u);
  upkeep({1s, 1, 1});
  EXPECT_EQ(read("slow").missed, 2u);
  write("c");
  EXPECT_EQ(read("slow").missed, 2u);
  EXPECT_EQ(read("fast").missed, 0u);
  ack("slow", read("slow").through);
  EXPECT_EQ(read("slow").missed, 0u);
}

TEST_F(ConsumersTest, AcknowledgedEventsStayOnlyForWatchers) {
  declare({"g"}, now + 1h);
  write("watched");
  ack("g", read("g").through);
  upkeep();
  EXPECT_EQ(read("g", FeedCursor()).items.size(), 1u);
  now += 25h;
  write("not watched");
  ack("g", read("g").through);
  upkeep();
  EXPECT_TRUE(read("g", FeedCursor()).items.empty());
}

TEST_F(ConsumersTest, AReaderCannotBeginWhereOnlyConsumersKeepEvents) {
  const Query begin = ReadFeed{"b", kIncarnation, 0, 0, {}, 0};
  declare({"g"});
  EXPECT_FALSE(decode_read_feed_reply(ask(begin))->records);
  declare({"g"}, now + 1h);
  EXPECT_TRUE(decode_read_feed_reply(ask(begin))->records);
}

TEST_F(ConsumersTest, TrimmingDoesNotHideAPauseInRecording) {
  declare({}, now + 1h);
  write("recorded");
  now += 30h;
  const uint64_t lost = write("not recorded").version;
  declare({}, now + 1h);
  upkeep();
  EXPECT_GE(decode_read_feed_reply(ask(ReadFeed{"b", kIncarnation, 0, 0, {}, 0}))->since, lost);
}

TEST_F(ConsumersTest, BodiesAreHeldUntilEveryBackupHasThem) {
  declare({"backup:1", "backup:2"});
  write("k");
  const uint64_t second = write("k").version;
  EXPECT_EQ(r.applied.bodies.size(), 1u);
  const BodyId body = read("backup:1").items.at(0).event.image->body;
  EXPECT_EQ(
      decode_get_object_reply(ask(GetObject{"b", kIncarnation, epoch, "k", 0, body}))->object->body,
      body);
  ack("backup:1", {}, 0, second);
  EXPECT_EQ(upkeep(), 0u);
  ack("backup:2", {}, 0, second);
  EXPECT_EQ(upkeep(), 1u);
  write("k");
  EXPECT_EQ(r.applied.bodies.size(), 2u) << "a saved body goes at once";
  write("k");
  declare({});
  EXPECT_EQ(upkeep(), 1u);
}

TEST_F(ConsumersTest, APreparedWriteLocksItsKeyAndIsNotSettled) {
  const uint64_t version = write("k").version;
  r.run(Prepare{{1, 1, 1, 1}, {}, {operation("k")}, false, {}});
  EXPECT_EQ(r.run(SetAcl{"b", kIncarnation, epoch, "k", {}, "public-read", version}).detail,
            Detail::kLocked);
  EXPECT_EQ(r.run(SetLock{"b", kIncarnation, epoch, "k", {}, true, {}}).detail, Detail::kLocked);
  EXPECT_EQ(decode_log_position(ask(GetPosition{}))->settled, version);
}

TEST_F(ConsumersTest, NewVersionsRankAboveRestoredOnes) {
  declare({}, {}, Versioning::kSuspended);
  Operation restored = operation("k");
  restored.restored = RestoredVersion{1'000'000, false};
  r.run(Batch{{restored, restored}, false, {}});
  EXPECT_EQ(r.applied.changes.size(), 1u);
  write("k");
  declare({}, {}, Versioning::kEnabled);
  const uint64_t second = write("k").named->id;
  const uint64_t third = write("k").named->id;
  ListPartition all{"b", kIncarnation, epoch, {}, {}, {}};
  all.versions.emplace();
  std::vector<uint64_t> ids;
  for (const ListedKey& item : r.list(all).items)
    ids.push_back(item.of->id);
  EXPECT_EQ(ids, (std::vector<uint64_t>{third, second, 0, 1'000'000}));
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
}

TEST_F(ConsumersTest, NewUsersNeverGetTheIdOfARestoredOrDeletedOne) {
  const RestoreUsers restore{
      {500, std::vector<UserRecord>{{4, "old", UserState::kActive, {}, {}, {}, {}}}, {}, {}}};
  EXPECT_EQ(r.run(restore).code, Code::kOk);
  r.run(CreateUser{"new"});
  EXPECT_EQ(r.run(restore).code, Code::kOk);
  const auto users = *decode_get_users_reply(ask(GetUsers{}))->users;
  ASSERT_EQ(users.size(), 2u);
  EXPECT_GT(users[1].id, 500u);
  EXPECT_EQ(r.run(RestoreUsers{{400, {}, {}, {}}}).code, Code::kFailedPrecondition);
}

}  // namespace
}  // namespace drumlin::shard::test
