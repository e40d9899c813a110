#include "kv/rocksdb/removal_counts.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "engines.h"
#include "kv/rocksdb/rocksdb.h"

namespace drumlin::kv::test {
namespace {

using Spans = std::vector<RemovalCounts::Span>;
using Tables = std::vector<RemovalCounts::Table>;
constexpr uint64_t kPrice = RemovalCounts::kBytesPerTombstone;

Batch rows_of(std::string_view cluster, int count, bool removed) {
  Batch out;
  for (int i = 0; i < count; ++i) {
    const std::string key = fmt::format("{:_<7}{:06}", cluster, i);
    removed ? out.remove(key) : out.put(key, "value");
  }
  return out;
}

void rest(auto& owner) {
  owner.end_period();
  owner.end_period();
}

TEST(RemovalCounts, NothingIsDueUntilTheRemovalsHavePausedForAPeriod) {
  RemovalCounts counts(100);
  for (int period = 0; period < 3; ++period) {
    counts.wrote(rows_of("a", 100, true));
    counts.end_period();
    EXPECT_FALSE(counts.due());
  }
  counts.wrote(rows_of("a", 100, false));
  counts.end_period();
  ASSERT_TRUE(counts.due());
  const Tables one{{"", 300 * kPrice}};
  EXPECT_EQ(counts.take_spans(one), Spans(1));
  rest(counts);
  EXPECT_FALSE(counts.due());
  EXPECT_EQ(counts.take_spans(one), Spans());
}

TEST(RemovalCounts, OnlyTablesThatTheirTombstonesPayForAreChosen) {
  RemovalCounts counts(100);
  const Tables tables{{"az", 200 * kPrice}, {"cz", 200 * kPrice}, {"dz", 200 * kPrice}};
  for (const char* const cluster : {"a", "b", "c"})
    counts.wrote(rows_of(cluster, 100, true));
  rest(counts);
  EXPECT_EQ(counts.take_spans(tables), (Spans{{std::string("az") + '\0', "cz"}}));
  counts.wrote(rows_of("a", 100, true));
  rest(counts);
  EXPECT_EQ(counts.take_spans(tables), (Spans{{"", "az"}}));
}

struct TombstonesAtRest : ::testing::Test {
  static constexpr int kRows = 50'000;
  TombstonesAtRest() {
    options.path = dir.path() + "/kv";
    options.on_rows_skipped = [this](uint64_t count) { skipped += count; };
    kv = open_rocksdb(options).value();
    EXPECT_TRUE(kv->write(rows_of("a", kRows, false), Access::kBlocking).ok());
    EXPECT_TRUE(kv->flush().ok());
    EXPECT_TRUE(kv->write(rows_of("a", kRows, true), Access::kBlocking).ok());
  }
  void restart() {
    EXPECT_TRUE(kv->flush().ok());
    kv.reset();
    kv = open_rocksdb(options).value();
  }
  void tidy() {
    rest(kv->upkeep());
    for (int step = 0; step < 10 && kv->upkeep().untidy(false); ++step)
      EXPECT_TRUE(kv->upkeep().tidy().ok());
    EXPECT_FALSE(kv->upkeep().untidy(false));
  }
  uint64_t cost_of_a_scan() {
    skipped = 0;
    EXPECT_FALSE(kv->snapshot(Access::kBlocking)->cursor("a______", "b")->valid());
    return skipped;
  }

  TempDir dir;
  RocksOptions options;
  uint64_t skipped = 0;
  std::unique_ptr<Kv> kv;
};

TEST_F(TombstonesAtRest, AreDroppedBeforeAnyScan) {
  tidy();
  EXPECT_EQ(cost_of_a_scan(), 0U);
}

TEST_F(TombstonesAtRest, FromBeforeTheStartAreDroppedAfterTheFirstScan) {
  restart();
  EXPECT_GE(cost_of_a_scan(), kRows);
  tidy();
  restart();
  EXPECT_EQ(cost_of_a_scan(), 0U);
}

TEST_F(TombstonesAtRest, BetweenLiveRowsFromBeforeTheStartAreDroppedAfterAListingInPages) {
  for (int row = 0; row < kRows; row += 30)
    ASSERT_TRUE(kv->write(put(fmt::format("a______{:06}", row), "v"), Access::kBlocking).ok());
  restart();
  const auto view = [this] { return kv->snapshot(Access::kBlocking); };
  for (int row = 0; row < kRows; row += 3000)
    contents(*view(), fmt::format("a______{:06}", row), fmt::format("a______{:06}", row + 3000));
  tidy();
  skipped = 0;
  EXPECT_EQ(contents(*view()).size(), (kRows + 29) / 30);
  EXPECT_EQ(skipped, 0U);
}

}  // namespace
}  // namespace drumlin::kv::test
