// Settings in a container with little memory.
#include "server/config/memory_budget.h"

#include <gtest/gtest.h>

namespace drumlin::server {
namespace {

constexpr uint64_t kMiB = 1 << 20;

node::Config of_nodes(size_t nodes) {
  node::Config config;
  config.members.resize(nodes);
  return config;
}

TEST(MemoryBudget, EnoughMemoryChangesNothing) {
  node::Config config = of_nodes(3);
  EXPECT_EQ(fit_into_memory(2048 * kMiB, config), "");
  EXPECT_EQ(config.limits.body_bytes_in_flight, node::Limits().body_bytes_in_flight);
}

TEST(MemoryBudget, DefaultsAreLoweredUntilTheyFit) {
  for (const size_t nodes : {size_t{1}, size_t{3}}) {
    node::Config config = of_nodes(nodes);
    EXPECT_TRUE(fit_into_memory(512 * kMiB, config).starts_with("this process may use 512 MiB"));
    EXPECT_LE(memory_allowed_by(config), 512 * kMiB);
    EXPECT_GT(memory_allowed_by(config), 510 * kMiB);
  }
}

TEST(MemoryBudget, ChosenSettingsStayAndGetAWarning) {
  node::Config config = of_nodes(1);
  config.limits.body_bytes_in_flight = 1024 * kMiB;
  EXPECT_TRUE(fit_into_memory(512 * kMiB, config).starts_with("warning: "));
  EXPECT_EQ(config.limits.body_bytes_in_flight, 1024 * kMiB);
}

TEST(MemoryBudget, TheKvCacheGrowsWithMemoryThatIsLeft) {
  const auto cache_with = [](uint64_t memory) {
    node::Config config = of_nodes(3);
    grow_kv_cache(memory, config);
    return config.kv_cache_bytes;
  };
  const uint64_t min = node::Config().kv_cache_bytes;
  const uint64_t needed = memory_allowed_by(of_nodes(3));
  EXPECT_EQ(cache_with(0), min);
  EXPECT_EQ(cache_with(needed), min);
  EXPECT_EQ(cache_with(needed + kMiB), min + kMiB);
  EXPECT_EQ(cache_with(16'384 * kMiB), 1024 * kMiB);
}

TEST(MemoryBudget, TheShareOfAUserStillFits) {
  node::Config config = of_nodes(1);
  config.limits.body_bytes_per_user = 100 * kMiB;
  EXPECT_TRUE(fit_into_memory(64 * kMiB, config).starts_with("warning: "));
  EXPECT_EQ(config.limits.body_bytes_in_flight, 100 * kMiB);
}

}  // namespace
}  // namespace drumlin::server
