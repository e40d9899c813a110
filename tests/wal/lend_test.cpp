// Wal::lend() hands out the location of large entries, and the log never overwrites a file that it
// may have lent.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "log_fixture.h"

namespace drumlin::wal::test {
namespace {

constexpr size_t kLarge = 1000;
constexpr size_t kSmall = kLarge / 16 - 1;  // never lent

std::string data_of(uint64_t index, size_t bytes) {
  return std::string(bytes, static_cast<char>('a' + index % 26));
}

struct LendTest : ::testing::Test {
  LendTest() {
    options.lend_bytes = kLarge;
    options.spare_files = 9;
  }
  void start() {
    const Image image = boot == nullptr ? Image{} : boot->image();
    boot = std::make_unique<Boot>(image, options);
    ASSERT_TRUE(boot->open());
    ASSERT_TRUE(boot->status.ok()) << boot->status.to_string();
  }
  void append(size_t bytes = kLarge) {
    ++last;
    ASSERT_TRUE(
        boot->append({entry(2, last, 1, "other"), entry(1, last, 1, data_of(last, bytes))}));
  }
  std::optional<Wal::Loan> lend(uint64_t index, size_t bytes = kLarge) {
    return boot->wal->lend(GroupId(1), LogIndex(index), bytes);
  }
  // Removes all files but the newest, and returns how many became spares.
  size_t reclaim() {
    for (const uint64_t group : {1u, 2u})
      boot->wal->cut(GroupId(group), LogIndex(last));
    const Record mark{GroupId(1), kMark, Term(1), LogIndex(0), Blob(std::string("m"))};
    EXPECT_TRUE(boot->machine.run([&] { EXPECT_TRUE(boot->wal->reclaim({mark}).ok()); }));
    const Image image = boot->image();
    return static_cast<size_t>(std::ranges::count_if(
        image.files, [](const auto& file) { return file.first.starts_with("wal/free-"); }));
  }

  Wal::Options options;
  std::unique_ptr<Boot> boot;
  uint64_t last = 0;
};

TEST_F(LendTest, TheFileHasTheDataAtTheLentOffset) {
  options.segment_bytes = 3000;
  start();
  for (size_t i = 0; i < 5; ++i)
    append(kLarge + i);
  for (uint64_t index = 1; index <= last; ++index) {
    const size_t bytes = kLarge + index - 1;
    const auto loan = lend(index, bytes);
    ASSERT_TRUE(loan);
    EXPECT_EQ(boot->image().files.at(loan->file).substr(loan->offset, bytes),
              data_of(index, bytes));
  }
}

TEST_F(LendTest, SmallMissingAndQueuedEntriesAreNotLent) {
  start();
  append();
  append(kSmall);
  EXPECT_TRUE(lend(1));
  EXPECT_FALSE(lend(2, kSmall));
  EXPECT_FALSE(lend(3));
  boot->machine.run([&] {
    boot->wal->append({entry(1, 3, 1, data_of(3, kLarge))});
    EXPECT_FALSE(lend(3));
  });
}

TEST_F(LendTest, NothingIsLentWithoutTheOption) {
  options.lend_bytes = 0;
  start();
  append();
  EXPECT_FALSE(lend(1));
}

TEST_F(LendTest, AnEntryThatIsNotSyncedIsNotLent) {
  options.sync = SyncPolicy::kNever;
  start();
  append();
  EXPECT_FALSE(lend(1));
}

TEST_F(LendTest, NothingIsLentWhileSmallEntriesFillTheLog) {
  options.lend_percent = 80;
  options.segment_bytes = 40 * kLarge;
  start();
  for (int i = 0; i < 50; ++i) {
    for (int small = 0; small < 6; ++small)
      append(kSmall);
    append();
  }
  EXPECT_FALSE(lend(last));
  for (int i = 0; i < 15; ++i)
    append();
  EXPECT_TRUE(lend(last)) << "the past is soon forgotten";
}

TEST_F(LendTest, MediumEntriesAreLentOnlyWhileTheyShareLargeBatches) {
  constexpr size_t kMedium = kLarge / 10;
  options.lend_percent = 80;
  options.segment_bytes = 20 * kLarge;
  start();
  const auto append_batches = [&](int batches, int entries) {
    for (int batch = 0; batch < batches; ++batch) {
      std::vector<Record> records;
      for (int i = 0; i < entries; ++i) {
        ++last;
        records.push_back(entry(1, last, 1, data_of(last, kMedium)));
      }
      ASSERT_TRUE(boot->append(std::move(records)));
    }
  };
  append_batches(40, 1);
  EXPECT_FALSE(lend(last, kMedium));
  append_batches(20, 5);
  const auto loan = lend(last, kMedium);
  ASSERT_TRUE(loan);
  EXPECT_EQ(boot->image().files.at(loan->file).substr(loan->offset, kMedium),
            data_of(last, kMedium));
  append_batches(40, 1);
  EXPECT_FALSE(lend(last, kMedium));
}

TEST_F(LendTest, OneLargeEntryAfterAStartIsNotLent) {
  options.lend_percent = 80;
  start();
  append();
  EXPECT_FALSE(lend(1));
}

// The file may be a segment already, and each of its two links would count the other's bytes as
// waste.
TEST_F(LendTest, TheLastFileFromBeforeARestartIsNotLentAgain) {
  start();
  append();
  start();
  append();
  EXPECT_FALSE(lend(2));
}

TEST_F(LendTest, NoZerosAreWrittenAheadOfEntriesThatAreLent) {
  options.grow_bytes = 4 * kLarge;
  start();
  for (int i = 0; i < 20; ++i)
    append();
  EXPECT_EQ(boot->image().files.at(first_file()).size(),
            kFileHeaderBytes + boot->wal->retained_bytes());
}

TEST_F(LendTest, AFileThatWasLentBecomesNoSpare) {
  options.segment_bytes = 64;  // a file for each batch
  start();
  for (int i = 0; i < 5; ++i)
    append();
  ASSERT_TRUE(lend(3));
  EXPECT_EQ(reclaim(), 2u) << "the second and the fourth; the first was there at the start";
}

TEST_F(LendTest, FilesFromBeforeARestartAreNeitherLentNorSpares) {
  options.segment_bytes = 64;
  start();
  for (int i = 0; i < 3; ++i)
    append();
  start();
  append();
  EXPECT_FALSE(lend(3));
  EXPECT_EQ(boot->wal->files().size(), 5u) << "one has the marker of the start";
  EXPECT_EQ(reclaim(), 1u) << "which is the only spare";
}

}  // namespace
}  // namespace drumlin::wal::test
