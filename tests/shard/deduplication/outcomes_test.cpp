// The replies that a shard keeps for the retries of clients.
#include "shard/deduplication/outcomes.h"

#include <gtest/gtest.h>

#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct OutcomeStore {
  drumlin::test::MapKv kv;
  Keys keys{kShard, 1};
  uint64_t index = 0;
  WallTime now = at(1);

  // Applies an entry, which has no id if `id` is 0.
  void apply(uint64_t id, const std::string& reply = "reply", uint64_t limit = kMaxOutcomeBytes) {
    Overlay rows(kv);
    DRUMLIN_CHECK_OK(purge_outcomes(rows, keys, ++index, now, limit));
    if (id != 0) DRUMLIN_CHECK_OK(record_outcome(rows, keys, {0, id}, index, now, reply));
    kv::Batch batch;
    DRUMLIN_CHECK_OK(rows.flush(batch).status());
    DRUMLIN_CHECK_OK(kv.write(batch, kv::Access::kBlocking));
  }
  void idle(size_t entries) {
    while (entries-- > 0)
      apply(0);
  }
  std::optional<std::string> find(uint64_t id) {
    return find_outcome(kv, keys, {0, id}, now).value();
  }
};

TEST(OutcomeRows, AreKeptForTheirLifetimeAndThenRemoved) {
  OutcomeStore store;
  for (uint64_t id = 1; id <= 100; ++id)
    store.apply(id);
  store.now += kOutcomeLifetime;
  store.idle(100);
  EXPECT_EQ(store.find(1), "reply");
  EXPECT_EQ(store.find(101), std::nullopt);
  store.now += 1ns;
  EXPECT_EQ(store.find(1), std::nullopt);
  store.idle(16);
  EXPECT_EQ(store.kv.state().size(), 1 + 2 * (100 - 64));
  store.idle(16);
  EXPECT_EQ(store.kv.state().size(), 1U) << "only the totals";
}

TEST(OutcomeRows, ThePurgeOfAnExpiredOneKeepsALaterUseOfItsId) {
  OutcomeStore store;
  store.apply(7, "first");
  store.now += kOutcomeLifetime + 1ns;
  store.apply(7, "second");
  store.idle(32);
  EXPECT_EQ(store.find(7), "second");
  EXPECT_EQ(store.kv.state().size(), 3U);
}

TEST(OutcomeRows, LargeRepliesDisplaceAsManySmallOnesAsTheLimitTakes) {
  constexpr uint64_t kLimit = 100'000;
  OutcomeStore store;
  for (uint64_t id = 1; id <= 640; ++id)
    store.apply(id, "reply", kLimit);
  EXPECT_EQ(store.find(1), "reply");
  for (uint64_t id = 641; id <= 656; ++id)
    store.apply(id, std::string(kLimit / 16, 'x'), kLimit);
  EXPECT_EQ(store.find(600), std::nullopt);
  EXPECT_NE(store.find(641), std::nullopt);
}

TEST(OutcomeRows, ABusyShardAnswersRetriesFromBeforeAndAfterItsUpgrade) {
  Replica replica;
  replica.run(row());
  const auto run = [&](uint64_t id) {
    DeleteIf request;
    static_cast<Delete&>(request) = del("k");
    request.request = {0, id};
    return replica.run(request).version;
  };
  const uint64_t before = run(1);
  replica.run(RaiseLevel{kOutcomesOnDisk, std::string(kFeatures.at(kOutcomesOnDisk))});
  const uint64_t after = run(2);
  for (uint64_t id = 3; id < Outcomes::kMax + 100; ++id)
    EXPECT_GT(run(id), after);
  ASSERT_TRUE(replica.shard.load(replica.kv).ok());
  EXPECT_EQ(run(1), before);
  EXPECT_EQ(run(2), after);
  EXPECT_EQ(replica.digest().state, replica.shard.state_hash());
}

}  // namespace
}  // namespace drumlin::shard::test
