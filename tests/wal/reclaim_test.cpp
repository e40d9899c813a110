// The log becomes shorter at its front, by whole files, and never by one that is needed.
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "log_fixture.h"

namespace drumlin::wal::test {
namespace {

Record mark(uint64_t group, std::string says) {
  return Record{GroupId(group), 3, Term(1), LogIndex(0), Blob(std::move(says))};
}

struct ReclaimTest : ::testing::Test {
  ReclaimTest() {
    options.segment_bytes = 64;  // a file for each batch
    boot = std::make_unique<Boot>(Image{}, options);
    EXPECT_TRUE(boot->open());
  }
  void append(uint64_t group, uint64_t first, uint64_t last) {
    for (uint64_t i = first; i <= last; ++i)
      ASSERT_TRUE(boot->append({entry(group, i, 1, "x")}));
  }
  Status reclaim() {
    Status status;
    EXPECT_TRUE(boot->machine.run([&] { status = boot->wal->reclaim({mark(1, "m")}); }));
    return status;
  }
  size_t files() { return log_files_in(boot->image()).size(); }
  size_t spares() {
    const Image image = boot->image();
    return static_cast<size_t>(
        std::count_if(image.files.begin(), image.files.end(),
                      [](const auto& f) { return f.first.starts_with("wal/free-"); }));
  }
  void keep_spares(size_t n) {
    options.spare_files = n;
    restart();
  }
  void restart() {
    const Image image = boot->image();
    boot = std::make_unique<Boot>(image, options);
    ASSERT_TRUE(boot->open());
    ASSERT_TRUE(boot->status.ok()) << boot->status.to_string();
  }
  Wal::Options options;
  std::unique_ptr<Boot> boot;
};

TEST_F(ReclaimTest, NothingGoesThatCounts) {
  append(1, 1, 4);
  ASSERT_EQ(files(), 4u);
  EXPECT_TRUE(reclaim().ok());
  EXPECT_EQ(files(), 4u) << "and no mark was written";
  boot->wal->cut(GroupId(1), LogIndex(2));
  EXPECT_TRUE(reclaim().ok());
  EXPECT_EQ(files(), 3u) << "two are gone, one came with the mark";
  EXPECT_TRUE(boot->read(1, 1, 4).is(Code::kNotFound));
  ASSERT_TRUE(boot->read(1, 3, 4).ok());
  EXPECT_EQ(boot->read(1, 3, 4)->size(), 2u);
}

TEST_F(ReclaimTest, AFileWithOneEntryThatCountsStaysAndAllAfterIt) {
  append(1, 1, 2);
  append(2, 1, 1);
  append(1, 3, 4);
  boot->wal->cut(GroupId(1), LogIndex(4));
  EXPECT_TRUE(reclaim().ok());
  EXPECT_EQ(files(), 4u) << "that of group 2, the two after it, the mark's";
  boot->wal->cut(GroupId(2), LogIndex(1));
  EXPECT_TRUE(reclaim().ok());
  EXPECT_EQ(files(), 2u) << "the newest file of before, and the second mark's: see the next";
}

TEST_F(ReclaimTest, TheNewestFileStays) {
  append(1, 1, 3);
  boot->wal->cut(GroupId(1), LogIndex(3));
  EXPECT_TRUE(reclaim().ok());
  EXPECT_EQ(files(), 2u) << "the newest when it was asked, and the mark's";
}

TEST_F(ReclaimTest, ReplacedEntriesDoNotCount) {
  append(1, 1, 3);
  ASSERT_TRUE(boot->append({entry(1, 1, 2, "new")}));
  EXPECT_TRUE(reclaim().ok());
  EXPECT_EQ(files(), 2u);
  EXPECT_EQ(boot->read(1, 1, 1)->front().data.view(), "new");
}

TEST_F(ReclaimTest, ARestartFindsWhatIsLeft) {
  append(1, 1, 4);
  boot->wal->cut(GroupId(1), LogIndex(2));
  ASSERT_TRUE(reclaim().ok());
  restart();
  ASSERT_EQ(boot->found.size(), 3u);
  EXPECT_EQ(boot->found[0].index, LogIndex(3));
  EXPECT_EQ(boot->found[2], mark(1, "m"));
  append(1, 5, 6);
  boot->wal->cut(GroupId(1), LogIndex(5));
  ASSERT_TRUE(reclaim().ok());
  EXPECT_EQ(boot->read(1, 6, 6)->size(), 1u);
}

// The header of the batch with the marks says that earlier files are gone, whatever has become of the marks.
TEST_F(ReclaimTest, ALogWhoseLastMarksAreDamagedLacksNoFile) {
  append(1, 1, 4);
  boot->wal->cut(GroupId(1), LogIndex(3));
  ASSERT_TRUE(reclaim().ok());
  Image image = boot->image();
  std::string& newest = image.files.rbegin()->second;
  newest[newest.find("m", kFileHeaderBytes + kBatchFixedBytes + kGroupBytes + 4)] ^= 1;
  boot = std::make_unique<Boot>(image, options);
  ASSERT_TRUE(boot->open());
  EXPECT_TRUE(boot->status.ok()) << boot->status.to_string();
  EXPECT_EQ(boot->read(1, 4, 4)->size(), 1u);
}

TEST_F(ReclaimTest, OldFilesAreWrittenOver) {
  keep_spares(2);
  append(1, 1, 5);
  boot->wal->cut(GroupId(1), LogIndex(4));
  ASSERT_TRUE(reclaim().ok());
  EXPECT_EQ(spares(), 2u) << "of four";
  append(1, 6, 6);
  EXPECT_EQ(spares(), 1u);
  restart();
  append(1, 7, 8);
  EXPECT_EQ(spares(), 0u);
  EXPECT_EQ(boot->read(1, 5, 8)->size(), 4u);
  restart();
  EXPECT_EQ(boot->read(1, 5, 8)->size(), 4u);
}

TEST_F(ReclaimTest, SparesGoWhenTheirSpaceIsWanted) {
  keep_spares(2);
  append(1, 1, 5);
  boot->wal->cut(GroupId(1), LogIndex(4));
  ASSERT_TRUE(reclaim().ok());
  ASSERT_EQ(spares(), 2u);
  ASSERT_TRUE(boot->machine.run(
      [&] { ASSERT_TRUE(boot->wal->reclaim({mark(1, "m")}, /*keep_spares=*/false).ok()); }));
  EXPECT_EQ(spares(), 0u);
}

TEST_F(ReclaimTest, ALargeNewestFileGoesAfterARotation) {
  options.segment_bytes = 1 << 20;
  restart();
  const auto rotate = [&] {
    ASSERT_TRUE(boot->machine.run([&] { boot->wal->rotate_if_large(); }));
  };
  append(1, 1, 1);
  rotate();
  EXPECT_EQ(files(), 1u);
  ASSERT_TRUE(boot->append({entry(1, 2, 1, std::string(200'000, 'x'))}));
  boot->wal->cut(GroupId(1), LogIndex(2));
  ASSERT_TRUE(reclaim().ok());
  EXPECT_GT(boot->wal->retained_bytes(), 200'000u);
  rotate();
  ASSERT_TRUE(reclaim().ok());
  EXPECT_LT(boot->wal->retained_bytes(), 10'000u);
  append(1, 3, 3);
  restart();
  EXPECT_EQ(boot->read(1, 3, 3)->size(), 1u);
}

TEST_F(ReclaimTest, AReusedFileCountsWithItsOldSize) {
  options.segment_bytes = 300'000;
  keep_spares(1);
  for (uint64_t index = 1; index <= 2; ++index)
    ASSERT_TRUE(boot->append({entry(1, index, 1, std::string(200'000, 'x'))}));
  for (uint64_t index = 3; index <= 4; ++index) {
    boot->wal->cut(GroupId(1), LogIndex(index - 1));
    ASSERT_TRUE(reclaim().ok());
    ASSERT_TRUE(boot->append({entry(1, index, 1, std::string(200'000, 'x'))}));
  }
  boot->wal->cut(GroupId(1), LogIndex(4));
  ASSERT_TRUE(reclaim().ok());
  ASSERT_EQ(spares(), 1u);
  const auto rotations = [&] {
    const size_t before = boot->wal->files().size();
    EXPECT_TRUE(boot->machine.run([&] { boot->wal->rotate_if_large(); }));
    return boot->wal->files().size() - before;
  };
  EXPECT_EQ(rotations(), 1u);  // into the spare
  EXPECT_EQ(rotations(), 1u);  // into a new file
  EXPECT_EQ(rotations(), 0u);
}

TEST_F(ReclaimTest, SparesGoThatANewSettingDoesNotAllow) {
  keep_spares(2);
  append(1, 1, 5);
  boot->wal->cut(GroupId(1), LogIndex(4));
  ASSERT_TRUE(reclaim().ok());
  ASSERT_EQ(spares(), 2u);
  keep_spares(1);
  ASSERT_TRUE(reclaim().ok());
  EXPECT_EQ(spares(), 1u);
}

// The spares take a while to go, and the node stops meanwhile: no marks are written behind the log's end.
TEST_F(ReclaimTest, ALogThatClosesMeanwhileGetsNoMarks) {
  keep_spares(2);
  append(1, 1, 5);
  boot->wal->cut(GroupId(1), LogIndex(4));
  ASSERT_TRUE(reclaim().ok());
  ASSERT_EQ(spares(), 2u);
  boot->wal->cut(GroupId(1), LogIndex(5));
  bool once = true;
  boot->machine.disk().yield = [&] {
    if (std::exchange(once, false)) {
      EXPECT_TRUE(boot->wal->close().ok());
    }
  };
  Status status;
  ASSERT_TRUE(boot->machine.run(
      [&] { status = boot->wal->reclaim({mark(1, "m")}, /*keep_spares=*/false); }));
  EXPECT_FALSE(once);
  EXPECT_TRUE(status.is(Code::kCancelled)) << status.to_string();
}

// While the disk looks for an entry its file is retired, and written over.
TEST_F(ReclaimTest, AReaderOfAnOldFileIsToldThatItIsGone) {
  keep_spares(1);
  append(1, 1, 3);
  bool once = false;
  boot->machine.disk().yield = [&] {
    if (std::exchange(once, false)) {
      boot->wal->cut(GroupId(1), LogIndex(2));
      ASSERT_TRUE(boot->wal->reclaim({mark(1, "m")}).ok());
      const Lsn lsn = boot->wal->append({entry(1, 4, 1, std::string(300, 'y'))});
      ASSERT_TRUE(boot->wal->wait_durable(lsn, kNever).ok());
    }
  };
  // Not the first file: one that was there at the start is never written over.
  ASSERT_TRUE(boot->read(1, 2, 2).ok());  // the file is open from now on
  once = true;
  const auto read = boot->read(1, 2, 2);
  EXPECT_FALSE(once);
  EXPECT_TRUE(read.is(Code::kNotFound)) << read.status().to_string();
}

// Behind a reused file's log are a few zeros: so are where a lost write should have been.
TEST_F(ReclaimTest, ALostBatchOfAReusedFileIsNotItsEnd) {
  options.spare_files = 1;
  options.segment_bytes = 1000;
  restart();
  for (uint64_t i = 1; i <= 3; ++i)
    ASSERT_TRUE(boot->append({entry(1, i, 1, std::string(900, 'x'))}));
  boot->wal->cut(GroupId(1), LogIndex(2));
  ASSERT_TRUE(reclaim().ok());
  options.segment_bytes = 500;
  restart();
  append(2, 1, 5);
  const auto second = boot->wal->locate(GroupId(2), LogIndex(4));
  Image image = boot->image();
  std::string& file = image.files.at(second->file);
  ASSERT_TRUE(decode_file_header(file)->reused);
  ASSERT_GT(file.size(), second->offset + 4 * second->length) << "old bytes follow";
  std::fill_n(file.begin() + static_cast<std::ptrdiff_t>(second->offset), second->length, '\0');
  Boot start(image, options);
  ASSERT_TRUE(start.open());
  EXPECT_TRUE(start.status.is(Code::kCorrupt)) << start.status.to_string();
}

// Whatever file is missing, the rest says so: those before it may only lack if they were reclaimed.
TEST_F(ReclaimTest, AMissingFileIsNoticedAfterwards) {
  append(1, 1, 6);
  boot->wal->cut(GroupId(1), LogIndex(2));
  ASSERT_TRUE(reclaim().ok());
  const Image image = boot->image();
  for (const std::string& path : log_files_in(image)) {
    Image damaged = image;
    damaged.files.erase(path);
    Boot start(damaged, options);
    ASSERT_TRUE(start.open());
    EXPECT_TRUE(start.status.is(Code::kCorrupt)) << path << " " << start.status.to_string();
  }
}

}  // namespace
}  // namespace drumlin::wal::test
