#include "s3/body/write_backlog.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "runtime/fan_out.h"
#include "tests/support/world.h"

namespace drumlin::s3 {
namespace {

constexpr uint64_t kBody = 1 << 20;

bool backlog_has_room(drumlin::test::World& world, const WriteBacklog& backlog, uint64_t size) {
  return WriteBacklog::Entry(backlog, size).await_room(world, after(world.clock(), 1s)).ok();
}

TEST(WriteBacklog, OnlyLargeBodiesWaitAndOnlyWhileItIsFull) {
  drumlin::test::World world;
  const WriteBacklog backlog(3 * kBody);
  world.run([&] {
    std::optional<WriteBacklog::Entry> stuck(std::in_place, backlog, kBody);
    ASSERT_TRUE(stuck->await_room(world, kNever).ok());
    EXPECT_TRUE(backlog_has_room(world, backlog, kBody)) << "a slow upload holds back no other";
    stuck->arrived();
    EXPECT_TRUE(backlog_has_room(world, backlog, WriteBacklog::kMinBytes - 1));
    EXPECT_FALSE(backlog_has_room(world, backlog, kBody));
    stuck.reset();
    EXPECT_TRUE(backlog_has_room(world, backlog, kBody));
  });
}

TEST(WriteBacklog, TheBodiesOfOneUserDoNotHoldBackAnother) {
  drumlin::test::World world;
  const WriteBacklogs backlogs(3 * kBody);
  world.run([&] {
    const auto has_room = [&](uint64_t user, uint64_t size) {
      return backlog_has_room(world, *backlogs.of(user, size), size);
    };
    const auto full = backlogs.of(1, kBody);
    WriteBacklog::Entry stuck(*full, kBody);
    ASSERT_TRUE(stuck.await_room(world, kNever).ok());
    stuck.arrived();
    EXPECT_TRUE(has_room(2, kBody));
    EXPECT_FALSE(has_room(1, kBody));
    EXPECT_TRUE(has_room(1, WriteBacklog::kMinBytes - 1));
  });
}

TEST(WriteBacklog, ALongLineKeepsTheStoreBusyWithFewBodies) {
  drumlin::test::World world;
  const WriteBacklog backlog(60 * kBody);
  size_t waiting = 0;
  size_t max_waiting = 0;
  world.run([&] {
    const Instant begin = world.clock().now();
    Instant free_at = begin;
    fan_out(world, "client", 300, 300, [&](size_t client) {
      world.sleep_for(client < 20 ? 0ms : 300ms).ignore();
      WriteBacklog::Entry entry(backlog, kBody);
      ASSERT_TRUE(entry.await_room(world, kNever).ok());
      world.sleep_for(200ms).ignore();  // the body is read, by a busy processor
      entry.arrived();
      max_waiting = std::max(max_waiting, ++waiting);
      free_at = std::max(free_at, world.clock().now()) + 20ms;
      world.sleep_until(free_at).ignore();
      --waiting;
    });
    EXPECT_EQ(to_ms(free_at - begin), 200 + (300 * 20));
  });
  EXPECT_LE(max_waiting, 20U);
}

}  // namespace
}  // namespace drumlin::s3
