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

}  // namespace
}  // namespace drumlin::kv
