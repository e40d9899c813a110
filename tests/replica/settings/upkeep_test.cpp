// The settings of a node's work in the background.
#include <gtest/gtest.h>

#include "tests/replica/settings/leader_of_three.h"

namespace drumlin::replica::running {
namespace {

TEST(UpkeepSettings, AbandonedUploadsAreSearchedForAtThatInterval) {
  for (const Duration interval : {7s, 50s}) {
    Options options;
    options.leftovers = interval;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      // Its node has restarted since, so the next search removes it.
      const auto seconds_of_a_draft = [&] {
        leader.propose(
            shard::BeginBody{"b", 1, LeaderOfThree::kEpoch, 2, LeaderOfThree::kBoot - 1});
        return leader.seconds_until(
            [&] { return leader.group().applier().leftovers({}, {}).drafts.empty(); });
      };
      EXPECT_LE(seconds_of_a_draft(), to_seconds(interval));
      EXPECT_NEAR(seconds_of_a_draft(), to_seconds(interval), 0.1);
    });
  }
}

TEST(UpkeepSettings, TheNewestChangesThatFitTheSpaceOfAPartitionAreKept) {
  for (const uint64_t space : {2'000U, 7'000U}) {
    Options options;
    options.feeds.bytes = space;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      const auto events = [&] {
        const std::string prefix = leader.group().applier().keys().all_events();
        std::vector<std::string> out;
        for (const auto& [key, value] : leader.kv().state()) {
          if (key.starts_with(prefix)) out.push_back(value);
        }
        return out;
      };
      for (int i = 0; i < 200; ++i)
        leader.put("key " + std::to_string(i), 1);
      const std::vector<std::string> all = events();
      auto oldest = all.end();
      for (size_t bytes = 0; oldest != all.begin() && bytes + oldest[-1].size() <= space;)
        bytes += (--oldest)->size();
      ASSERT_NE(oldest, all.begin()) << "all changes fit";

      leader.wait(options.leftovers);
      EXPECT_EQ(events(), std::vector(oldest, all.end()));
    });
  }
}

TEST(UpkeepSettings, AScrubReadsRowsAtItsRate) {
  constexpr size_t kRowBytes = 4 << 20;  // as much as a scrub reads at once
  for (const uint64_t rate : {0U, 4U << 20, 12U << 20}) {
    Options options;
    options.scrub_bytes_per_s = rate;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      for (const char* key : {"row 1", "row 2", "row 3", "row 4"})
        leader.kv().state()[key] = std::string(kRowBytes, 'x');
      Scrub& scrub = leader.replicas().scrub();
      const uint64_t number = scrub.begin();
      const double seconds = leader.seconds_until([&] { return scrub.last().number == number; });
      // Nothing waits for the time of the last row.
      EXPECT_NEAR(seconds, rate == 0 ? 0 : 3.0 * kRowBytes / static_cast<double>(rate), 0.1);
    });
  }
}

}  // namespace
}  // namespace drumlin::replica::running
