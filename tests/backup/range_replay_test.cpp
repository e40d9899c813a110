#include "backup/range_replay.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "backup/replay.h"
#include "base/rng.h"

namespace drumlin::backup {
namespace {

struct Partitioned {
  // A scan of `keys`, and then random changes, in pages of 50.
  Partitioned(Rng rng, uint64_t keys, uint64_t changes) {
    for (uint64_t i = 0; i < keys + changes; ++i) {
      if (i % 50 == 0) pages.emplace_back();
      Version& version = pages.back().versions.emplace_back().version;
      version.key = fmt::format("{:06}", i < keys ? i : rng.below(keys + 100));
      version.object.id = 1 + rng.below(3);
      version.object.size = i;
      if (i >= keys && rng.chance(1, 3)) version.what = Version::What::kRemoved;
    }
  }

  void expect_same_as_whole(size_t min_versions) {
    Replay whole;
    for (const Page& page : pages) {
      for (const SavedVersion& change : page.versions)
        whole.apply(change);
    }
    const auto read = [this](size_t number) -> Result<Page> {
      ++reads;
      return pages[number];
    };
    Page joined;
    const Status done = RangeReplay{pages.size(), read, min_versions}.run([&](const auto& range) {
      largest = std::max(largest, range.size());
      joined.versions.insert(joined.versions.end(), range.begin(), range.end());
      return Status();
    });
    ASSERT_TRUE(done.ok());
    EXPECT_TRUE(encode_page(joined) == encode_page({std::move(whole).take()}));
  }

  std::vector<Page> pages;
  size_t reads = 0;
  size_t largest = 0;
};

TEST(RangeReplay, HasTheSameVersionsAsOneReplay) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    Partitioned(Rng(seed), seed * 7 % 200, seed * 13 % 400).expect_same_as_whole(1 + (seed % 9));
  }
}

TEST(RangeReplay, AScanNeedsConstantMemoryAndFewReads) {
  Partitioned scan(Rng(1), 20'000, 50);
  scan.expect_same_as_whole(200);
  EXPECT_EQ(scan.largest, 200U);
  EXPECT_LE(scan.reads, 3 * scan.pages.size());
}

TEST(RangeReplay, ManyChangesTakeNoQuadraticTime) {
  Partitioned changed(Rng(1), 10'000, 10'000);
  changed.expect_same_as_whole(10);
  EXPECT_LE(changed.largest, 1500U);
  EXPECT_LE(changed.reads, 16 * changed.pages.size());
}

}  // namespace
}  // namespace drumlin::backup
