// DamagedStore against files that the real RocksDB has written.
#include "kv/rocksdb/damaged_store.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/rng.h"
#include "engines.h"
#include "host/files/files.h"
#include "kv/rocksdb/rocksdb.h"

namespace drumlin::kv::test {
namespace {

class DamagedStoreTest : public testing::Test {
 protected:
  DamagedStoreTest() {
    RocksOptions options;
    options.path = dir_.path() + "/kv";
    kv_ = open_rocksdb(options).value();
  }
  static std::string key_of(uint64_t n) { return "key" + std::to_string(10'000 + n); }

  // Overwrites and removes rows of earlier tables, too.
  void write_table(Rng& rng) {
    for (int i = 0; i < 400; ++i) {
      const std::string key = key_of(rng.below(600));
      const bool removes = rng.chance(1, 5);
      std::string value = std::to_string(rng.next());
      value.append(rng.below(300), 'v');
      ASSERT_TRUE(kv_->write(removes ? removal(key) : put(key, value), Access::kBlocking).ok());
      removes ? void(model_.erase(key)) : void(model_[key] = value);
    }
    ASSERT_TRUE(kv_->flush().ok());
  }
  std::vector<std::string> files(std::string_view ending) const {
    std::vector<std::string> out;
    for (const auto& entry : std::filesystem::directory_iterator(dir_.path() + "/kv")) {
      if (entry.path().string().ends_with(ending)) out.push_back(entry.path().string());
    }
    std::ranges::sort(out);
    return out;
  }
  static void flip(const std::string& path, uint64_t offset) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const int was = file.seekg(static_cast<std::streamoff>(offset)).get();
    file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(was ^ 16));
  }
  std::unique_ptr<DamagedStore> open() { return DamagedStore::open(disk_, "kv").value(); }
  static Model certain_rows(const DamagedStore& store) {
    Model out;
    const Status read = store.scan({}, {}, [&](const DamagedStore::Row& row) {
      if (row.value && row.certain) out[row.key] = *row.value;
      return true;
    });
    EXPECT_TRUE(read.ok()) << read.to_string();
    return out;
  }

  TempDir dir_;
  host::BlockingPosixDisk disk_{dir_.descriptor()};
  std::unique_ptr<Kv> kv_;
  Model model_;
};

TEST_F(DamagedStoreTest, ReadsAllOfAnIntactStoreWithoutItsManifest) {
  Rng rng(1);
  for (int i = 0; i < 3; ++i)
    write_table(rng);
  ASSERT_TRUE(kv_->write_logged(put("logged", std::string(70'000, 'l'))).ok());
  ASSERT_TRUE(kv_->sync_log().ok());
  model_["logged"] = std::string(70'000, 'l');
  kv_.reset();
  std::filesystem::remove(dir_.path() + "/kv/CURRENT");
  const auto store = open();
  EXPECT_TRUE(store->gaps().empty());
  EXPECT_EQ(certain_rows(*store), model_);
  EXPECT_EQ(store->get(model_.begin()->first).value()->value, model_.begin()->second);
  EXPECT_FALSE(store->get("absent").value().has_value());
}

TEST_F(DamagedStoreTest, SkipsTablesThatACrashLeftBehindAfterTheirCompaction) {
  Rng rng(1);
  write_table(rng);
  const std::string first = files(".sst").front();
  const std::string copy = dir_.path() + "/copy";
  std::filesystem::copy_file(first, copy);
  for (int i = 0; i < 200 && std::filesystem::exists(first); ++i)
    write_table(rng);
  kv_.reset();
  ASSERT_FALSE(std::filesystem::exists(first));
  std::filesystem::rename(copy, first);
  EXPECT_EQ(certain_rows(*open()), model_);
}

TEST_F(DamagedStoreTest, AFlippedBitCostsOneBlockAndNoWrongRowIsCalledCertain) {
  Rng rng(2);
  for (int i = 0; i < 3; ++i)
    write_table(rng);
  kv_.reset();
  size_t with_losses = 0;
  for (const std::string& table : files(".sst")) {
    const uint64_t size = std::filesystem::file_size(table);
    for (uint64_t at = 0; at<size; at += size - at> 3000 ? 4001 : 211) {
      flip(table, at);
      const auto store = open();
      const Model found = certain_rows(*store);
      flip(table, at);
      EXPECT_TRUE(std::ranges::includes(model_, found)) << table << " at " << at;
      for (const auto& [key, value] : model_) {
        const auto contains = [&key = key](const auto& gap) { return gap.contains(key); };
        ASSERT_TRUE(found.contains(key) || std::ranges::any_of(store->gaps(), contains)) << key;
      }
      EXPECT_GT(found.size(), model_.size() * 3 / 4) << table << " at " << at;
      with_losses += found.size() < model_.size() ? 1 : 0;
    }
  }
  EXPECT_GT(with_losses, 20u);
}

TEST_F(DamagedStoreTest, ReadsTheRecordsBehindDamageInALog) {
  for (uint64_t n = 0; n < 10; ++n)
    ASSERT_TRUE(kv_->write_logged(put(key_of(n), std::string(100, 'v'))).ok());
  ASSERT_TRUE(kv_->sync_log().ok());
  kv_.reset();
  flip(files(".log").back(), 50);
  const Model found = certain_rows(*open());
  EXPECT_EQ(found.size(), 9u);
  EXPECT_FALSE(found.contains(key_of(0)));
}

}  // namespace
}  // namespace drumlin::kv::test
