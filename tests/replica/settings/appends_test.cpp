// The settings that limit what a leader sends to a follower.
#include <gtest/gtest.h>

#include "tests/replica/settings/leader_of_three.h"

namespace drumlin::replica::running {
namespace {

constexpr size_t kEntries = 40;
constexpr size_t kBodyBytes = 10'000;
constexpr size_t kEntryBytes = kBodyBytes + 200;  // at most

// The other follower suffices for the commits.
void write_while_third_is_silent(LeaderOfThree& leader) {
  leader.third().silent = true;
  for (size_t i = 0; i < kEntries; ++i)
    leader.put("key", kBodyBytes);
  leader.wait(1s);
}

double seconds_until_third_has_all(LeaderOfThree& leader) {
  leader.third().arrivals.clear();
  leader.third().silent = false;
  return leader.seconds_until(
      [&] { return leader.third().last() == leader.group().core().last_index(); });
}

// Of each message with entries.
std::vector<size_t> sizes_of_appends(const Follower& follower) {
  std::vector<size_t> out;
  for (const Follower::Arrival& each : follower.arrivals) {
    if (!each.message.entries.empty()) out.push_back(entry_bytes(each.message));
  }
  return out;
}

TEST(AppendSettings, AMessageIsFilledUpToItsSizeAndALargerEntryIsSentAlone) {
  struct Case {
    size_t append_bytes;
    size_t entries;  // of a message
  };
  for (const size_t cache_bytes : {0U, 1U << 20}) {  // from the disk, and from memory
    for (const Case each : {Case{100, 1}, Case{25'000, 2}, Case{85'000, 8}}) {
      SCOPED_TRACE(testing::Message() << each.append_bytes << " with a cache of " << cache_bytes);
      Options options;
      options.log_cache_bytes = cache_bytes;
      options.append_bytes = each.append_bytes;
      LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
        write_while_third_is_silent(leader);
        EXPECT_LT(seconds_until_third_has_all(leader), 1);
        const std::vector<size_t> sizes = sizes_of_appends(leader.third());
        ASSERT_EQ(sizes.size(), kEntries / each.entries);
        EXPECT_LE(std::ranges::max(sizes), std::max(each.append_bytes, kEntryBytes));
      });
    }
  }
}

TEST(AppendSettings, OnlySoManyMessagesAreUnacknowledged) {
  for (const size_t messages : {3U, 17U}) {
    Options options;
    options.append_inflight_messages = messages;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      write_while_third_is_silent(leader);
      EXPECT_EQ(sizes_of_appends(leader.third()).size(), messages);
      EXPECT_LT(seconds_until_third_has_all(leader), 1);
    });
  }
}

// The message that reaches the limit is still sent whole.
TEST(AppendSettings, NoMessageFollowsOnceSoManyBytesAreUnacknowledged) {
  for (const size_t limit : {25'000U, 155'000U}) {
    Options options;
    options.append_inflight_bytes = limit;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      write_while_third_is_silent(leader);
      size_t sent = 0;
      for (const size_t bytes : sizes_of_appends(leader.third()))
        sent += bytes;
      EXPECT_GE(sent, limit);
      EXPECT_LT(sent, limit + kEntryBytes);
      EXPECT_LT(seconds_until_third_has_all(leader), 1);
    });
  }
}

TEST(AppendSettings, OldEntriesAreReadAtTheRateForCatchingUp) {
  for (const uint64_t rate : {0U, 20'000U, 80'000U}) {
    Options options;
    options.append_bytes = kEntryBytes;
    options.catch_up_bytes_per_s = rate;
    LeaderOfThree::run(options, [&](LeaderOfThree& leader) {
      write_while_third_is_silent(leader);
      leader.wait(2min);  // the rate of recent writes would be added
      const double expected =
          rate == 0 ? 0 : 1.0 * kEntries * kBodyBytes / static_cast<double>(rate);
      EXPECT_NEAR(seconds_until_third_has_all(leader), expected, 0.2 + expected / 20) << rate;
    });
  }
}

}  // namespace
}  // namespace drumlin::replica::running
