// Reading the changes of a bucket through the router.
#include <gtest/gtest.h>

#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

TEST(Feeds, EntriesThatWereDeliveredAheadMakeNoEmptyPage) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("bbb", c.in(5s)).ok());
    const auto read = [&](std::optional<feed::Position> after, size_t limit) {
      return router->ask(store::ReadChanges{"bbb", "", std::move(after), limit}, c.in(5s)).value();
    };
    feed::Position position = read(std::nullopt, 1).position;
    constexpr size_t kWrites = 10;
    for (size_t i = 0; i < kWrites; ++i)
      ASSERT_TRUE(router->put_object("bbb", "key", {}, Blob(std::string("v")), {}, c.in(5s)).ok());
    const store::Changes all = read(position, 1000);
    ASSERT_EQ(all.changes.size(), kWrites);

    // Only the partition of the key has changes. All but the last count as delivered.
    for (uint32_t partition = 0; partition < position.delivered.size(); ++partition) {
      if (all.position.delivered[partition] - position.delivered[partition] < kWrites) continue;
      for (size_t i = 0; i + 1 < kWrites; ++i)
        position.ahead.emplace(partition, all.changes[i].index);
    }
    ASSERT_EQ(position.ahead.size(), kWrites - 1);
    const store::Changes last = read(position, 1);
    ASSERT_EQ(last.changes.size(), 1u);
    EXPECT_EQ(last.changes[0].index, all.changes.back().index);
    router->stop();
    ASSERT_TRUE(c.world.sleep_for(10s).ok());  // until the fibers that follow the partitions end
  });
}

TEST(Feeds, TheCursorOfAnotherBucketOfTheSameNameYieldsAGap) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("bbb", c.in(5s)).ok());
    const auto read = [&](std::optional<feed::Position> after) {
      return router->ask(store::ReadChanges{"bbb", "", std::move(after), 10}, c.in(5s)).value();
    };
    feed::Position position = read(std::nullopt).position;
    EXPECT_FALSE(read(position).gap);
    ++position.incarnation;
    EXPECT_TRUE(read(position).gap);
    router->stop();
    ASSERT_TRUE(c.world.sleep_for(10s).ok());  // until the fibers that follow the partitions end
  });
}

// Gives every shard an entry with this instant.
void reach_instant(Cluster& c, WallTime instant) {
  const auto client = c.client();
  const shard::Command entry = shard::command_of(shard::ExpireObjects(), {}, instant);
  for (uint32_t s = 0; s < kShards; ++s)
    ASSERT_TRUE(client->write(s, shard::Command(entry), c.in(5s)).ok());
}

TEST(Feeds, APartitionThatHasStoppedBeforeTheDateRecordsAgain) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("bbb", c.in(5s)).ok());
    const auto read = [&] {
      return router->ask(store::ReadChanges{"bbb", "", std::nullopt, 1}, c.in(5s)).code();
    };
    EXPECT_EQ(read(), Code::kOk);
    reach_instant(c, c.world.clock().wall() + 31h);
    EXPECT_EQ(read(), Code::kOk);
    router->stop();
  });
}

TEST(Feeds, AFeedThatIsReadHasNoGapAfterTheClocksHaveGoneBack) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    ASSERT_TRUE(router->create_bucket("bbb", c.in(5s)).ok());
    const auto read = [&](std::optional<feed::Position> after) {
      return router->ask(store::ReadChanges{"bbb", "", std::move(after), 10}, c.in(5s)).value();
    };
    const WallTime begin = c.world.clock().wall();
    const feed::Position position = read(std::nullopt).position;
    c.world.clock().wall_ahead = -9000h;
    reach_instant(c, begin + 20h);
    (void)read(std::nullopt);
    const uint64_t epoch = c.record("bbb").value().epoch;
    reach_instant(c, begin + 31h);
    ASSERT_TRUE(router->put_object("bbb", "key", {}, Blob(std::string("v")), {}, c.in(5s)).ok());
    const store::Changes changes = read(position);
    EXPECT_FALSE(changes.gap);
    EXPECT_EQ(changes.changes.size(), 1u);
    EXPECT_EQ(c.record("bbb").value().epoch, epoch) << "not every read renews";
    router->stop();
    ASSERT_TRUE(c.world.sleep_for(10s).ok());  // until the fibers that follow the partitions end
  });
}

// The caller drops the changes outside the prefix of the returned record, and acknowledges them.
TEST(Feeds, APullReturnsNoChangeThatIsNewerThanItsRecord) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto router = c.router();
    const auto other = c.router();
    ASSERT_TRUE(router->create_bucket("bbb", c.in(5s)).ok());
    const auto declare_and_write = [&](std::string prefix) {
      ASSERT_TRUE(other->ask(store::Configure{"bbb", "group:g", std::move(prefix)}, c.in(5s)).ok());
      ASSERT_TRUE(other->put_object("bbb", "new", {}, Blob(std::string("v")), {}, c.in(5s)).ok());
    };
    declare_and_write("/old");
    bool changed = false;
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      if (holds_alternative<shard::LeaseFeed>(command.payload) && !std::exchange(changed, true))
        declare_and_write("/new");
    };
    const auto pulled = router->ask(store::PullChanges{"bbb", "group:g", 100, 30s}, c.in(5s));
    ASSERT_TRUE(pulled.ok()) << pulled.status().to_string();
    ASSERT_EQ(pulled->each.size(), 1u) << "the first lease must have been returned";
    EXPECT_EQ(pulled->each[0].changes.size(), 2u);
    EXPECT_EQ(pulled->bucket.setting("group:g"), "/new");
  });
}

TEST(Feeds, ASecondFirstReaderCompletesTheChangeThatTurnsTheFeedOn) {
  Cluster c;
  c.run([&] {
    raise_all(c);
    const auto first = c.router();
    const auto second = c.router();
    ASSERT_TRUE(first->create_bucket("bbb", c.in(5s)).ok());
    const auto read = [&](Router& router) {
      return router.ask(store::ReadChanges{"bbb", "", std::nullopt, 1}, c.in(5s)).code();
    };
    bool met = false;
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      if (!holds_alternative<shard::ReopenRow>(command.payload) || std::exchange(met, true)) return;
      EXPECT_EQ(read(*second), Code::kOk);
    };
    EXPECT_EQ(read(*first), Code::kOk);
    EXPECT_TRUE(met);
    first->stop();
    second->stop();
    ASSERT_TRUE(c.world.sleep_for(10s).ok());  // until the fibers that follow the partitions end
  });
}

}  // namespace
}  // namespace drumlin::router::test
