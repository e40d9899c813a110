#include "shard/recovery/restart.h"

#include <gtest/gtest.h>

#include "shard/buckets/usage.h"
#include "shard/codec.h"
#include "shard/placement.h"
#include "shard/recovery/lock_search.h"
#include "shard/recovery/own_key.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

constexpr uint64_t kFarIndex = uint64_t{1} << 32;

void raise_to_newest(Replica& replica) {
  replica.run(RaiseLevel{kNewestLevel, "newest"});
}

void restart_with(Replica& replica, const Restart& order) {
  kv::Batch batch;
  ASSERT_TRUE(restart_shard(replica.kv, replica.shard.keys(), order, batch).ok());
  ASSERT_TRUE(replica.kv.write(batch, kv::Access::kBlocking).ok());
  ASSERT_TRUE(replica.shard.load(replica.kv).ok());
  EXPECT_EQ(replica.digest().state, replica.shard.state_hash());
  replica.term = Term(order.term + 1);
  replica.entry("");
}

BucketRecord active_record(std::string name, uint64_t incarnation, uint64_t epoch,
                           uint32_t partitions) {
  return {std::move(name), incarnation, partitions, epoch, BucketState::kActive};
}

TEST(Restart, AnEmptyShardTakesWritesForItsBucketsWithTheirSettings) {
  Replica replica;
  BucketRecord bucket = active_record("b", kIncarnation, 3, 1);
  bucket.configuration.emplace_back(kVersioningItem, kVersioningEnabled);
  restart_with(replica, {5, kFarIndex, "members", {bucket}});
  const Reply written = replica.run(put("k", "body", kIncarnation, 3));
  EXPECT_EQ(written.code, Code::kOk);
  EXPECT_TRUE(written.named.has_value());
}

TEST(Restart, ObjectsStayAndNoLostVersionIsUsedAgain) {
  Replica replica;
  raise_to_newest(replica);
  replica.open_row();
  const uint64_t before = replica.run(put("k", "body"), {}, at(1'800'000'000'000'000'000)).version;
  restart_with(replica, {5, kFarIndex, "members", {active_record("b", kIncarnation, 1, 1)}});
  EXPECT_EQ(replica.get("k").object.value().version, before);
  EXPECT_GT(replica.run(put("l", "body")).version, before + 1'000'000);
}

TEST(Restart, TheCatalogueOfACopyReplacesTheShardsOwn) {
  Replica lost;
  raise_to_newest(lost);
  ASSERT_EQ(lost.run(CreateUser{"alice"}).code, Code::kOk);
  const BucketRecord kept = lost.run(CreateBucket{"kept", 1, 0, 10}).bucket.value();
  const Catalogue copy =
      decode_catalogue(encode(read_catalogue(lost.kv, lost.shard.keys()).value())).value();

  Replica behind;
  raise_to_newest(behind);
  behind.run(CreateUser{"bob"});
  behind.run(CreateBucket{"old", 1, 0, 10});
  restart_with(behind, {5, kFarIndex, "members", {}, copy});
  EXPECT_EQ(read_catalogue(behind.kv, behind.shard.keys()).value().digest, copy.digest);
  EXPECT_EQ(copy.users().value().at(0).name, "alice");
  EXPECT_EQ(behind.run(CreateBucket{"second", 1, 0, 1}).code, Code::kTooLarge);
  EXPECT_GT(behind.run(CreateBucket{"new", 1, 0, 10}).bucket.value().incarnation, kFarIndex);
  EXPECT_LT(kept.incarnation, kFarIndex);
}

TEST(Restart, AnEmptyShardGetsTheClustersOwnKeyBackButNoKeyIsReplaced) {
  Replica replica;
  const BucketRecord bucket = active_record(std::string(kOwnKeyBucket), kIncarnation, 1, 1);
  const auto stored_key = [&] {
    const auto row = replica.kv.get(replica.shard.keys().object(kIncarnation, kOwnKeyName));
    return decode_value<ObjectRecord>(row.value().value(), "object record").value().value;
  };
  restart_with(
      replica,
      decode_restart(encode(Restart{5, kFarIndex, "members", {bucket}, {}, "first"})).value());
  EXPECT_EQ(stored_key(), "first");
  EXPECT_EQ(check_usage(replica.kv, replica.shard.keys()).value(), "");
  restart_with(replica, {7, 2 * kFarIndex, "members", {bucket}, {}, "second"});
  EXPECT_EQ(stored_key(), "first");
}

TEST(SearchLocks, FindsALockedNoncurrentVersionInSeveralSteps) {
  Replica r;
  raise_to_newest(r);
  r.open_row();
  r.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kEnabled}});
  const auto search_all = [&] {
    LockSearch search{{kIncarnation, kIncarnation + 1}};
    for (int step = 0; step < 20; ++step)
      search = search_locks(r.kv, r.shard.keys(), search, 1);
    EXPECT_TRUE(search.open.empty());
    return search.locked;
  };
  for (const char* key : {"a", "a", "b", "b"})
    r.run(put(key, "x", kIncarnation, 2));
  EXPECT_TRUE(search_all().empty());
  Put held = put("c", "x", kIncarnation, 2);
  held.attributes.lock.hold = true;
  r.run(held);
  r.run(del("c", kIncarnation, 2));
  EXPECT_EQ(search_all(), std::vector{kIncarnation});
}

class Reconcile : public testing::Test {
 protected:
  static constexpr uint32_t kShards = 32;

  void add_rows(const std::string& name, uint32_t partitions, const BucketRow& row) {
    for (uint32_t partition = 0; partition < partitions; ++partition) {
      auto& contents = shards[shard_of_partition(name, partition, kShards)];
      if (contents) contents->rows.emplace_back(name, row);
    }
  }

  std::vector<std::optional<Contents>> shards{kShards, Contents()};
  Catalogue catalogue;
};

TEST_F(Reconcile, ABucketThatTheCopyLacksGetsARecord) {
  shards[shard_of_partition("new", 15, kShards)].reset();
  shards[shard_of_partition("new", 16, kShards)].reset();
  catalogue.buckets = {active_record("again", 3, 1, 16), active_record("same", 4, 2, 16)};
  add_rows("new", 16, {9, 1});
  add_rows("again", 5, {10, 1});
  add_rows("same", 16, {4, 2});
  add_rows("gone", 16, {7, 1, RowState::kTombstone});
  const Differences found = reconcile(catalogue, shards);
  EXPECT_EQ(found.created, (std::vector<std::string>{"again", "new"}));
  EXPECT_TRUE(found.reconfigured.empty());
  ASSERT_EQ(catalogue.buckets.size(), 3U);
  EXPECT_EQ(catalogue.buckets[0].incarnation, 10U);
  EXPECT_EQ(catalogue.buckets[1].partitions, 16U);
  EXPECT_EQ(catalogue.buckets[2].epoch, 2U);
  EXPECT_EQ(catalogue.buckets[2].state, BucketState::kActive);
}

TEST_F(Reconcile, TheOwnKeyGetsABucketOnlyIfItHasNone) {
  add_bucket_of_own_key(catalogue, 70);
  add_bucket_of_own_key(catalogue, 80);
  ASSERT_EQ(catalogue.buckets.size(), 1U);
  EXPECT_EQ(catalogue.buckets[0].incarnation, 70U);
  EXPECT_EQ(catalogue.buckets[0].state, BucketState::kActive);
}

TEST_F(Reconcile, OlderSettingsDeleteNoObject) {
  catalogue.buckets = {active_record("b", 3, 2, 16)};
  catalogue.buckets[0].configuration = {{"lifecycle", "expire all"}, {"policy", "deny"}};
  const Retention retention{ObjectLock::Mode::kCompliance, 30};
  add_rows("b", 16, {3, 5, RowState::kOpen, {}, Versioning::kEnabled, retention});
  EXPECT_EQ(reconcile(catalogue, shards).reconfigured, std::vector<std::string>{"b"});
  const BucketRecord& record = catalogue.buckets.at(0);
  EXPECT_EQ(record.epoch, 6U);
  EXPECT_EQ(record.state, BucketState::kReopening);
  EXPECT_EQ(record.setting(kLifecycleItem), "");
  EXPECT_EQ(record.setting(kPolicyItem), "deny");
  EXPECT_EQ(record.versioning(), Versioning::kEnabled);
  EXPECT_EQ(retention_in(record.setting(kObjectLockItem)), retention);
}

TEST_F(Reconcile, ADeletionIsCompletedOnlyIfItWasDecided) {
  catalogue.buckets = {active_record("begun", 3, 1, 16), active_record("decided", 4, 1, 16)};
  add_rows("begun", 16, {3, 1, RowState::kClosed});
  add_rows("decided", 1, {4, 1, RowState::kTombstone});
  reconcile(catalogue, shards);
  EXPECT_EQ(catalogue.buckets.at(0).state, BucketState::kReopening);
  EXPECT_EQ(catalogue.buckets.at(1).state, BucketState::kRemoving);
}

}  // namespace
}  // namespace drumlin::shard::test
