// LockWaitQueue: which requests wait for the locks of a transaction, and how they are reported.
#include "replica/lock_wait_queue.h"

#include <gtest/gtest.h>

#include "shard/query.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

constexpr uint64_t kBucket = 7;  // its incarnation
constexpr txn::TransactionId kFirst{3, 1, 1, 55};

struct LockWaitQueueTest : ::testing::Test {
  static shard::Claim claim(const std::string& key) {
    return {shard::lock_name(kBucket, key), true, false};
  }
  void lock(const txn::TransactionId& id, const std::vector<std::string>& keys) {
    shard::Prepared prepared;
    prepared.id = id;
    for (const std::string& key : keys)
      prepared.claims.push_back(claim(key));
    locks.prepare(prepared);
    locks.commit();
  }
  void unlock(const txn::TransactionId& id) {
    locks.finish(id);
    EXPECT_TRUE(locks.commit());
    queue.unlocked();
  }
  void write(const std::string& key) {
    world.spawn("write", [this, key] {
      LockWaitQueue::Ticket ticket(queue, {claim(key)});
      EXPECT_TRUE(ticket.wait(kNever).ok());
      in_line = ticket.waited();
      served.push_back(key);
    });
  }
  void read(const std::string& key) {
    world.spawn("read", [this, key] {
      const std::string query = shard::encode_query(shard::GetObject{"b", kBucket, 1, key});
      EXPECT_TRUE(queue.await_writers(query, kNever).ok());
      served.push_back("read " + key);
    });
  }

  drumlin::test::World world;
  shard::Locks locks;
  observe::Histogram& waited = world.observer().metrics.latency("waited", "");
  LockWaitQueue queue{world, waited, [this]() -> const shard::Locks& { return locks; }};
  std::vector<std::string> served;
  Duration in_line{};
};

TEST_F(LockWaitQueueTest, LaterWritesDoNotOvertakeARange) {
  world.run([&] {
    lock(kFirst, {"c"});
    world.spawn("range", [this] {
      const shard::Claim range{claim("b").name, false, false, claim("e").name};
      LockWaitQueue::Ticket ticket(queue, {claim("b"), range});
      EXPECT_TRUE(ticket.wait(kNever).ok());
      served.push_back("range");
    });
    write("d");
    write("e");
    ASSERT_TRUE(world.sleep_for(10ms).ok());
    EXPECT_EQ(served, std::vector<std::string>{"e"});
    EXPECT_TRUE(queue.blocks({claim("bb")}));
    EXPECT_FALSE(queue.is_awaited({{claim("bb").name, false, false}})) << "both only read";
    unlock(kFirst);
    ASSERT_TRUE(world.sleep_for(10ms).ok());
    EXPECT_EQ(served, (std::vector<std::string>{"e", "range", "d"}));
    EXPECT_TRUE(queue.free());
  });
}

TEST_F(LockWaitQueueTest, ReportsWaitersAndHolders) {
  world.run([&] {
    lock(kFirst, {"a", "b", "c"});
    EXPECT_TRUE(queue.waits().empty());
    write("b");
    ASSERT_TRUE(world.sleep_for(20ms).ok());
    write("b");
    read("c");
    read("z");  // is not locked
    ASSERT_TRUE(world.sleep_for(10ms).ok());
    EXPECT_EQ(served, std::vector<std::string>{"read z"});

    const std::vector<LockWaitQueue::Wait> waits = queue.waits();
    ASSERT_EQ(waits.size(), 2u);
    EXPECT_EQ(waits[0].claim.name, shard::lock_name(kBucket, "b"));
    EXPECT_EQ(waits[0].holders, std::vector<txn::TransactionId>{kFirst});
    EXPECT_EQ(waits[0].requests, 2u);
    EXPECT_EQ(world.clock().now() - waits[0].since, Duration(30ms));
    EXPECT_EQ(waits[1].claim.name, shard::lock_name(kBucket, "c"));
    EXPECT_EQ(waits[1].requests, 1u);

    unlock(kFirst);
    ASSERT_TRUE(world.sleep_for(1ms).ok());
    EXPECT_TRUE(queue.waits().empty());
    EXPECT_EQ(served.size(), 4u);
    EXPECT_EQ(in_line, Duration(10ms)) << "of the second write";
    EXPECT_EQ(waited.Collect().histogram.bucket.back().cumulative_count, 3u);
  });
}

TEST_F(LockWaitQueueTest, ABucketThatIsDeletedWaitsForAll) {
  world.run([&] {
    txn::TransactionId second = kFirst;
    ++second.number;
    lock(kFirst, {"a"});
    lock(second, {"b"});
    world.spawn("delete", [this] {
      LockWaitQueue::Ticket ticket(queue, {{shard::lock_name(kBucket, {}), true, true}});
      EXPECT_TRUE(ticket.wait(kNever).ok());
    });
    ASSERT_TRUE(world.sleep_for(1ms).ok());
    const std::vector<LockWaitQueue::Wait> waits = queue.waits();
    ASSERT_EQ(waits.size(), 1u);
    EXPECT_TRUE(waits[0].claim.all);
    EXPECT_EQ(waits[0].holders, (std::vector<txn::TransactionId>{kFirst, second}));
    unlock(kFirst);
    unlock(second);
  });
}

}  // namespace
}  // namespace drumlin::replica
