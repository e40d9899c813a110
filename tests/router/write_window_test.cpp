#include "router/admission/write_window.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "runtime/fan_out.h"
#include "tests/support/world.h"

namespace drumlin::router {
namespace {

constexpr size_t kMiB = 1 << 20;

// Writers of 1 MiB, and a leader that stores one write after the other.
struct WriteWindowTest : testing::Test {
  struct Outcome {
    double per_second = 0;
    Duration longest{};  // of the attempts
  };
  // `delay`: of each answer, besides the queue.
  Outcome run(size_t writers, Duration per_write, Duration delay) {
    constexpr Duration kWarmUp = 30s;
    constexpr Duration kMeasured = 30s;
    Outcome out;
    world.run([&] {
      const Clock& clock = world.clock();
      const Instant begin = after(clock, kWarmUp);
      Instant free_at = clock.now();
      fan_out(world, "writer", writers, writers, [&](size_t /*writer*/) {
        for (;;) {
          WriteWindow::Permit permit(window, kMiB);
          if (!permit.wait(begin + kMeasured, stop) || clock.now() >= begin + kMeasured) return;
          const Instant sent = clock.now();
          free_at = std::max(free_at, sent) + per_write;
          world.sleep_until(free_at + delay).ignore();
          permit.ended(true);
          if (sent < begin) continue;
          out.per_second += 1 / to_seconds(kMeasured);
          out.longest = std::max(out.longest, clock.now() - sent);
        }
      });
    });
    return out;
  }

  drumlin::test::World world;
  Cancellation stop;
  WriteWindow window{world, {}};
};

TEST_F(WriteWindowTest, ManyWritersKeepTheLeaderBusyWithAShortQueue) {
  const Outcome outcome = run(200, 20ms, 5ms);
  EXPECT_GT(outcome.per_second, 49);
  EXPECT_LT(outcome.longest, 400ms);
}

TEST_F(WriteWindowTest, ALeaderWhoseSyncsBecomeSlowGetsALargeWindowAgain) {
  run(200, 10ms, 1ms);
  EXPECT_GT(run(200, 10ms, 500ms).per_second, 95);
}

TEST_F(WriteWindowTest, AWriteThatFindsNoRoomInTimeLeavesItsPlaceToTheNext) {
  world.run([&] {
    std::optional<WriteWindow::Permit> huge(std::in_place, window, 100 * kMiB);
    ASSERT_TRUE(huge->wait(kNever, stop));
    EXPECT_FALSE(WriteWindow::Permit(window, kMiB).wait(after(world.clock(), 1s), stop));
    huge.reset();
    EXPECT_TRUE(WriteWindow::Permit(window, kMiB).wait(after(world.clock(), 1s), stop));
  });
}

}  // namespace
}  // namespace drumlin::router
