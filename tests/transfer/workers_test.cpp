#include "transfer/workers.h"

#include <gtest/gtest.h>

#include "tests/support/world.h"

namespace drumlin::transfer {
namespace {

// Runs a task for each letter, three at a time; that for '!' fails. Returns their starts and ends.
std::string trace_of(std::string_view keys) {
  drumlin::test::World world;
  std::string trace;
  const auto task = [&](char key) {
    trace += key;
    DRUMLIN_TRY(world.sleep_for(key == '!' ? 1ms : 2ms));
    trace += '.';
    return key == '!' ? Status(Code::kIo, " failed") : Status();
  };
  world.run([&] {
    const Status status = Workers::run(world, 3, [&](Workers& workers) {
      for (const char key : keys)
        DRUMLIN_TRY(workers.start(std::string(1, key), [&task, key] { return task(key); }));
      return Status();
    });
    trace += status.message();
  });
  return trace;
}

TEST(Workers, bounds_the_running_tasks) {
  EXPECT_EQ(trace_of("abcd").substr(0, 4), "abc.");
}

TEST(Workers, tasks_with_one_key_do_not_overlap) {
  EXPECT_EQ(trace_of("aa"), "a.a.");
}

TEST(Workers, after_an_error_starts_nothing_and_waits_for_the_rest) {
  EXPECT_EQ(trace_of("a!cde"), "a!c... failed");
}

}  // namespace
}  // namespace drumlin::transfer
