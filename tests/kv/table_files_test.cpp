// kv/rocksdb: reads of tables that are only partly in the caches.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "engines.h"
#include "host/files/files.h"
#include "kv/rocksdb/rocksdb.h"
#include "runtime/read_only_disk.h"

namespace drumlin::kv::test {
namespace {

constexpr size_t kRows = 2000;

std::string table_key(size_t row) {
  return "key" + std::to_string(10'000 + row);
}

// A real directory, whose page cache and failures the test controls.
class ControlledDisk final : public ReadOnlyDisk {
 public:
  explicit ControlledDisk(int directory) : real_(directory) {}
  Result<std::vector<DirEntry>> list(std::string_view path) override { return real_.list(path); }

  bool may_wait = true;
  bool is_cached = true;
  bool fails_at_start = false;  // of each file

 private:
  class File final : public BlockingFile {
   public:
    File(const ControlledDisk& disk, std::unique_ptr<BlockingFile> file)
        : disk_(disk), file_(std::move(file)) {}
    Result<size_t> read_at(uint64_t offset, std::span<char> into) override {
      EXPECT_TRUE(disk_.may_wait);
      if (disk_.fails_at_start && offset == 0) return Status(Code::kIo, "a bad sector");
      return file_->read_at(offset, into);
    }
    bool read_cached(uint64_t offset, std::span<char> into) override {
      return disk_.is_cached && *file_->read_at(offset, into) == into.size();
    }
    Result<uint64_t> size() override { return file_->size(); }
    Status write_at(uint64_t /*offset*/, std::string_view /*bytes*/) override { return refusal(); }
    Status sync() override { return refusal(); }
    Status truncate(uint64_t /*size*/) override { return refusal(); }
    Status preallocate(uint64_t /*size*/) override { return refusal(); }
    Status drop_cache() override { return refusal(); }

   private:
    static Status refusal() { return {Code::kUnsupported, "tables are only read"}; }
    const ControlledDisk& disk_;
    std::unique_ptr<BlockingFile> file_;
  };

  Result<std::unique_ptr<BlockingFile>> open_to_read(std::string_view path) override {
    EXPECT_TRUE(may_wait);
    DRUMLIN_ASSIGN(auto file, real_.open(path, OpenMode::kRead));
    return std::unique_ptr<BlockingFile>(std::make_unique<File>(*this, std::move(file)));
  }

  host::BlockingPosixDisk real_;
};

// A store whose last level has many small tables, and whose block cache is empty.
class TableFiles : public testing::Test {
 protected:
  void SetUp() override {
    options.path = dir.path() + "/kv";
    options.space = {256U << 10U, [] { return UINT64_MAX; }};
    reopen();
    for (size_t row = 0; row < kRows; ++row) {
      Batch batch = put(table_key(row), std::string(1000, 'v'));
      batch.remove(table_key(row) + "-removed");  // makes the compaction below worth its cost
      ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
      ASSERT_TRUE(row != kRows / 2 || kv->flush().ok());
    }
    ASSERT_TRUE(kv->flush().ok());
    while (kv->upkeep().untidy(/*tight=*/true))
      ASSERT_TRUE(kv->upkeep().tidy().ok());
    reopen();
  }
  void reopen() {
    kv.reset();
    auto opened = open_rocksdb(options);
    DRUMLIN_CHECK_OK(opened.status());
    kv = std::move(*opened);
  }
  // With a block cache that holds only a few blocks.
  void use_page_cache() {
    options.place = {&disk, "kv"};
    options.cache_bytes = 64U << 10U;
    reopen();
  }
  void tidy() const {
    while (kv->upkeep().untidy(/*tight=*/false))
      ASSERT_TRUE(kv->upkeep().tidy().ok());
  }
  // The number of rows that a scan on the reactor returns, and how it ends.
  std::pair<size_t, Code> scan() const {
    const auto cursor = kv->cursor("", "");
    size_t rows = 0;
    for (; cursor->valid(); cursor->next())
      EXPECT_EQ(cursor->key(), table_key(rows++));
    return {rows, cursor->status().code()};
  }

  TempDir dir;
  ControlledDisk disk{dir.descriptor()};
  RocksOptions options;
  std::unique_ptr<Kv> kv;
};

TEST_F(TableFiles, AScanDoesNotEndSilentlyBeforeATableThatIsNotCached) {
  for (size_t cached = 0; cached < kRows; cached += 4) {
    ASSERT_TRUE(kv->snapshot(Access::kBlocking)->get(table_key(cached)).ok());
    const auto [rows, end] = scan();
    ASSERT_EQ(end, rows == kRows ? Code::kOk : Code::kWouldBlock) << "after " << rows << " rows";
  }
}

TEST_F(TableFiles, AScanBackwardsDoesNotEndSilentlyBeforeATableThatIsNotCached) {
  for (size_t cached = 0; cached < kRows; cached += 4) {
    ASSERT_TRUE(kv->snapshot(Access::kBlocking)->get(table_key(kRows - 1 - cached)).ok());
    const auto cursor = kv->cursor("", "");
    size_t rows = 0;
    for (cursor->seek_before("z"); cursor->valid(); cursor->seek_before(cursor->key()))
      ASSERT_EQ(cursor->key(), table_key(kRows - ++rows));
    ASSERT_EQ(cursor->status().code(), rows == kRows ? Code::kOk : Code::kWouldBlock) << rows;
  }
}

// The same holds for a read that fails, or a snapshot would lack the rows of the later tables.
TEST_F(TableFiles, AScanReportsTheFailureOfItsFirstReadInATable) {
  use_page_cache();
  disk.fails_at_start = true;
  const auto view = kv->snapshot(Access::kBlocking);
  const auto cursor = view->cursor(table_key(30), "");
  size_t rows = 0;
  for (; cursor->valid(); cursor->next())
    ++rows;
  EXPECT_GT(rows, 0U);
  EXPECT_EQ(cursor->status().code(), Code::kIo);
}

TEST_F(TableFiles, AReadThatMayNotWaitUsesThePageCacheAndNeverTheDevice) {
  use_page_cache();
  disk.may_wait = false;
  EXPECT_EQ(kv->get(table_key(0)).code(), Code::kWouldBlock) << "some tables are still closed";
  disk.may_wait = true;
  tidy();

  disk.may_wait = false;
  EXPECT_EQ(scan(), std::pair(kRows, Code::kOk));
  EXPECT_EQ(*kv->get(table_key(0)), std::string(1000, 'v'));
  disk.is_cached = false;
  EXPECT_EQ(scan().second, Code::kWouldBlock);
  EXPECT_EQ(kv->get(table_key(kRows / 2)).code(), Code::kWouldBlock);
  EXPECT_TRUE(kv->upkeep().damage().ok());
}

// A read of a closed table would wait for the lock under which RocksDB opens it.
TEST_F(TableFiles, ThePageCacheIsNotUsedIfSomeTablesMustStayClosed) {
  options.max_open_files = 20;
  use_page_cache();
  tidy();
  disk.may_wait = false;
  size_t refused = 0;
  for (size_t row = 0; row < kRows; row += 100)
    refused += kv->get(table_key(row)).is(Code::kWouldBlock) ? 1U : 0U;
  EXPECT_GE(refused, 18U);
}

TEST_F(TableFiles, AScanThatWouldBlockHidesNoRowsFromLaterScans) {
  for (size_t row = 0; row < 200; ++row)
    ASSERT_TRUE(kv->write(removal(table_key(row)), Access::kBlocking).ok());
  for (size_t cached = 0; cached < 160; cached += 4)
    ASSERT_TRUE(kv->snapshot(Access::kBlocking)->cursor(table_key(cached), table_key(cached + 4)));
  for (int scan = 0; scan < 3; ++scan)
    EXPECT_EQ(kv->cursor("", "z")->status().code(), Code::kWouldBlock);
  EXPECT_EQ(contents(*kv).size(), kRows - 200);
}

}  // namespace
}  // namespace drumlin::kv::test
