#include "s3/body/write_backlog.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "runtime/fan_out.h"
#include "tests/support/world.h"

namespace drumlin::s3 {
namespace {

constexpr uint64_t kBody = 1 << 20;

TEST(WriteBacklog, OnlyLargeBodiesWaitAndOnlyWhileItIsFull) {
  drumlin::test::World world;
  const WriteBacklog backlog(2 * kBody);
  world.run([&] {
    const auto has_room = [&](uint64_t size) {
      return backlog.await_room(world, size, after(world.clock(), 1s)).ok();
    };
    const WriteBacklog::Entry first(backlog, kBody);
    std::optional<WriteBacklog::Entry> second(std::in_place, backlog, kBody);
    EXPECT_TRUE(has_room(WriteBacklog::kMinBytes - 1));
    EXPECT_FALSE(has_room(kBody));
    second.reset();
    EXPECT_TRUE(has_room(kBody));
  });
}

TEST(WriteBacklog, TheBodiesOfOneUserDoNotHoldBackAnother) {
  drumlin::test::World world;
  const WriteBacklogs backlogs(kBody);
  world.run([&] {
    const auto has_room = [&](uint64_t user, uint64_t size) {
      return backlogs.of(user, size)->await_room(world, size, after(world.clock(), 1s)).ok();
    };
    const auto full = backlogs.of(1, kBody);
    const WriteBacklog::Entry stuck(*full, kBody);
    EXPECT_TRUE(has_room(2, kBody));
    EXPECT_FALSE(has_room(1, kBody));
    EXPECT_TRUE(has_room(1, WriteBacklog::kMinBytes - 1));
  });
}

TEST(WriteBacklog, ALongLineKeepsTheStoreBusyWithFewBodies) {
  drumlin::test::World world;
  const WriteBacklog backlog(20 * kBody);
  size_t waiting = 0;
  size_t max_waiting = 0;
  world.run([&] {
    const Instant begin = world.clock().now();
    Instant free_at = begin;
    fan_out(world, "client", 300, 300, [&](size_t client) {
      world.sleep_for(client < 20 ? 0ms : 20ms).ignore();
      ASSERT_TRUE(backlog.await_room(world, kBody, kNever).ok());
      world.sleep_for(10ms).ignore();  // the body is read
      const WriteBacklog::Entry entry(backlog, kBody);
      max_waiting = std::max(max_waiting, ++waiting);
      free_at = std::max(free_at, world.clock().now()) + 20ms;
      world.sleep_until(free_at).ignore();
      --waiting;
    });
    EXPECT_EQ(to_ms(free_at - begin), 10 + (300 * 20));
  });
  EXPECT_LT(max_waiting, 30U);
}

}  // namespace
}  // namespace drumlin::s3
