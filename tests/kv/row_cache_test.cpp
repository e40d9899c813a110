#include "kv/rocksdb/row_cache.h"

#include <gtest/gtest.h>

namespace drumlin::kv {
namespace {

TEST(RowCache, AReadThatAWriteOvertakesIsNotKept) {
  RowCache cache(1 << 20, [](std::string_view /*key*/) { return true; });
  const auto overtaken = [&cache]() -> Result<RowCache::Row> {
    Batch batch;
    batch.remove("key");
    cache.written(batch);
    return RowCache::Row("old");
  };
  EXPECT_EQ(cache.get("key", overtaken).value(), "old");
  EXPECT_EQ(cache.get("key", [] { return RowCache::Row("new"); }).value(), "new");
  EXPECT_EQ(cache.get("key", [] { return RowCache::Row("not asked"); }).value(), "new");
}

TEST(RowCache, RowsInUseStayAndOthersLeave) {
  RowCache cache(64 << 10, [](std::string_view /*key*/) { return true; });
  const auto cached = [&cache](const std::string& key) {
    const auto row = cache.get(key, [] { return Status(Code::kWouldBlock); });
    return row.ok() ? *row : std::nullopt;
  };
  const auto write = [&cache](const std::string& key, std::string value) {
    Batch batch;
    batch.put(key, std::move(value));
    cache.written(batch);
  };
  write("used", "1");
  write("unused", "1");
  for (int i = 0; i < 500; ++i) {
    write(std::to_string(i), std::string(1000, 'v'));
    ASSERT_EQ(cached("used"), "1");
    // Whichever table has the old value, it must not be found.
    write(std::to_string(i - 20), std::string(5000, 'w'));
    ASSERT_EQ(cached(std::to_string(i - 20)), std::nullopt);
  }
  EXPECT_EQ(cached("unused"), std::nullopt);
}

}  // namespace
}  // namespace drumlin::kv
