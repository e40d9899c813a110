#include "kv/rocksdb/empty_ranges.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "base/rng.h"
#include "engines.h"
#include "kv/rocksdb/rocksdb.h"

namespace drumlin::kv::test {
namespace {

using Range = EmptyRanges::Range;
constexpr uint64_t kMany = 1000;

TEST(EmptyRanges, ARangeServesOnlySnapshotsThatAreAsNewAsItsConfirmation) {
  EmptyRanges ranges;
  const uint64_t before_removal = ranges.horizon();
  { const EmptyRanges::Write removal(ranges); }
  ranges.found_empty({"a", "m"}, kMany, ranges.horizon());
  EXPECT_EQ(ranges.around("c", ranges.horizon()), Range("a", "m"));
  EXPECT_FALSE(ranges.around("c", before_removal));
  EXPECT_FALSE(ranges.around("m", ranges.horizon()));
}

TEST(EmptyRanges, AWriteThatBeganBeforeTheWatchPreventsTheConfirmation) {
  EmptyRanges ranges;
  const uint64_t horizon = ranges.horizon();
  {
    EmptyRanges::Write write(ranges);
    write.put("c");
    ranges.found_empty({"a", "m"}, kMany, horizon);
    ranges.found_empty({"a", "m"}, kMany, ranges.horizon());
  }
  ranges.found_empty({"a", "m"}, kMany, horizon);
  EXPECT_FALSE(ranges.around("c", ranges.horizon()));
  ranges.found_empty({"d", "m"}, kMany, ranges.horizon());
  EXPECT_FALSE(ranges.around("c", ranges.horizon()));
  EXPECT_EQ(ranges.around("e", ranges.horizon()), Range("d", "m"));
}

TEST(EmptyRanges, ARowIsCutOutAndAnOlderSnapshotDoesNotPutItBack) {
  EmptyRanges ranges;
  const uint64_t horizon = ranges.horizon();
  ranges.found_empty({"a", "m"}, kMany, horizon);
  EmptyRanges::Write(ranges).put("c");
  ranges.found_empty({"a", "m"}, kMany, horizon);
  EXPECT_FALSE(ranges.around("c", ranges.horizon()));
  EXPECT_EQ(ranges.around("b", ranges.horizon()), Range("a", "c"));
  EXPECT_EQ(ranges.around("d", ranges.horizon()), Range(std::string("c") + '\0', "m"));
}

TEST(EmptyRanges, TheRangesWithMostTombstonesStayWithinTheLimit) {
  EmptyRanges ranges;
  ranges.found_empty({"", "0"}, 100 * kMany, 0);
  for (size_t i = 0; i < 3 * EmptyRanges::kMaxRanges; ++i)
    ranges.found_empty({fmt::format("{:06}a", i), fmt::format("{:06}b", i)}, kMany, 0);
  EXPECT_LE(ranges.size(), EmptyRanges::kMaxRanges);
  EXPECT_TRUE(ranges.around("!", 0));
}

class Tombstones : public ::testing::Test {
 protected:
  using Rows = std::map<std::string, std::string>;
  Tombstones() {
    RocksOptions options;
    options.path = dir.path() + "/kv";
    options.on_rows_skipped = [this](uint64_t count) { skipped += count; };
    kv = open_rocksdb(options).value();
  }
  static std::string key_of(uint64_t number) { return fmt::format("k{:07}", number); }
  void change(uint64_t first, uint64_t end, bool removes, Access access = Access::kBlocking) {
    Batch batch;
    for (uint64_t number = first; number < end; ++number) {
      const std::string key = key_of(number);
      if (removes) {
        batch.remove(key);
        rows.erase(key);
      } else {
        batch.put(key, rows[key] = std::to_string(++version));
      }
    }
    Status written = kv->write(batch, access);
    if (written.is(Code::kWouldBlock)) written = kv->write(batch, Access::kBlocking);
    ASSERT_TRUE(written.ok());
  }
  // The rows that are stepped over to find the first row, or the last. Empty: there is none.
  uint64_t cost_to_find(const std::string& expected, bool last = false) {
    const uint64_t before = skipped;
    {
      const auto view = kv->snapshot(Access::kBlocking);
      const auto cursor = view->cursor("k", "l");
      if (last) cursor->seek_before("l");
      EXPECT_EQ(cursor->valid() ? cursor->key() : "", expected);
      EXPECT_TRUE(cursor->status().ok());
    }
    return skipped - before;
  }

  TempDir dir;
  uint64_t skipped = 0;
  uint64_t version = 0;
  Rows rows;
  std::unique_ptr<Kv> kv;
};

TEST_F(Tombstones, ListingAndDeletingPageByPageStepsOverEachRowAFewTimes) {
  constexpr uint64_t kRows = 50'000;
  constexpr uint64_t kPage = 500;
  for (const bool from_the_end : {false, true}) {
    change(0, kRows, false);
    ASSERT_TRUE(kv->flush().ok());
    uint64_t cost = 0;
    for (uint64_t done = 0; done < kRows; done += kPage) {
      const uint64_t first = from_the_end ? kRows - done - kPage : done;
      cost += cost_to_find(key_of(from_the_end ? first + kPage - 1 : first), from_the_end);
      change(first, first + kPage, true);
    }
    EXPECT_LT(cost, 8 * kRows) << from_the_end;
    cost_to_find("");
    EXPECT_LE(cost_to_find(""), EmptyRanges::kMinTombstones);
  }
}

TEST_F(Tombstones, TheHeadOfAQueueCostsTheSameAfterManyMessages) {
  constexpr uint64_t kLength = 100;
  change(0, kLength, false);
  uint64_t cost = 0;
  for (uint64_t head = 0; head < 20'000; ++head) {
    change(head + kLength, head + kLength + 1, false);
    cost = std::max(cost, cost_to_find(key_of(head)));
    change(head, head + 1, true);
  }
  EXPECT_LE(cost, 4 * EmptyRanges::kMinTombstones);
}

// Runs of rows come and go, with many versions, below snapshots of all ages.
TEST_F(Tombstones, CursorsOfAllSnapshotsFindExactlyTheirRows) {
  constexpr uint64_t kKeys = 1500;
  Rng rng(1);
  std::vector<std::pair<std::unique_ptr<View>, Rows>> snapshots;
  for (int round = 0; round < 1000; ++round) {
    const uint64_t first = rng.below(kKeys);
    const bool removes = rng.chance(1, 2);
    const uint64_t end = std::min(kKeys, first + rng.log_uniform(1, removes ? 1500 : 200));
    for (int times = rng.chance(1, 30) ? 12 : 1; times > 0; --times)
      change(first, end, removes, rng.chance(1, 2) ? Access::kBlocking : Access::kNonBlocking);
    if (rng.chance(1, 60)) {
      ASSERT_TRUE(kv->flush().ok());
    }
    if (snapshots.size() == 6) snapshots.erase(snapshots.begin() + static_cast<int>(rng.below(6)));
    snapshots.emplace_back(kv->snapshot(Access::kBlocking), rows);

    const auto& [view, all] = snapshots[rng.below(snapshots.size())];
    const std::string lower = rng.chance(1, 2) ? "" : key_of(rng.below(kKeys / 2));
    const std::string upper = rng.chance(1, 4) ? "" : key_of((kKeys / 2) + rng.below(kKeys));
    const Rows expected(all.lower_bound(lower), upper.empty() ? all.end() : all.lower_bound(upper));
    const auto cursor = view->cursor(lower, upper);
    auto at = expected.begin();
    for (int step = 0; step < 12; ++step) {
      ASSERT_TRUE(cursor->status().ok()) << round;
      ASSERT_EQ(cursor->valid(), at != expected.end()) << round;
      if (cursor->valid()) {
        ASSERT_EQ(cursor->key(), at->first) << round;
        ASSERT_EQ(cursor->value(), at->second) << round;
      }
      const bool is_step = cursor->valid() && rng.chance(2, 3);
      const std::string key = is_step ? at->first : key_of(rng.below(kKeys + 10));
      if (rng.chance(1, 2)) {
        is_step ? cursor->next() : cursor->seek(key);
        at = is_step ? std::next(at) : expected.lower_bound(key);
      } else {
        cursor->seek_before(key);
        at = expected.lower_bound(key);
        at = at == expected.begin() ? expected.end() : std::prev(at);
      }
    }
  }
}

}  // namespace
}  // namespace drumlin::kv::test
