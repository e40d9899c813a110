#include "kv/rocksdb/row_cache.h"

#include <rocksdb/cache.h>

#include <utility>

namespace drumlin::kv {
namespace {

constexpr size_t kMaxCachedRowBytes = 4 << 10;

void delete_row(const rocksdb::Slice& /*key*/, void* row) {
  const std::unique_ptr<RowCache::Row> owned(static_cast<RowCache::Row*>(row));
}

}  // namespace

RowCache::RowCache(uint64_t bytes, std::function<bool(std::string_view)> keys)
    : keys_(std::move(keys)),
      rows_(bytes == 0 || !keys_ ? nullptr : rocksdb::NewLRUCache(bytes, /*num_shard_bits=*/0)) {}

Result<RowCache::Row> RowCache::get(std::string_view key,
                                    const std::function<Result<Row>()>& read) {
  if (!wants(key)) return read();
  if (rocksdb::Cache::Handle* const found = rows_->Lookup(key)) {
    Row row = *static_cast<const Row*>(rows_->Value(found));
    rows_->Release(found);
    return row;
  }
  const uint64_t before = writes_.get();
  Result<Row> row = read();
  if (!row.ok() || (*row && (*row)->size() > kMaxCachedRowBytes)) return row;
  // A write since the read began may have replaced the row.
  writes_.with([&](uint64_t writes) {
    if (writes == before) keep(key, *row);
  });
  return row;
}

void RowCache::written(const Batch& batch) {
  writes_.with([&](uint64_t& writes) {
    ++writes;
    for (const auto& [key, value] : batch.changes()) {
      if (!wants(key)) continue;
      if (value && value->size() <= kMaxCachedRowBytes) {
        keep(key, value->joined());
      } else {
        rows_->Erase(key);
      }
    }
  });
}

// Without a strict limit an insert does not fail.
void RowCache::keep(std::string_view key, Row row) {
  const size_t bytes = sizeof(Row) + (row ? row->capacity() : 0);
  rows_->Insert(key, std::make_unique<Row>(std::move(row)).release(), bytes, delete_row)
      .PermitUncheckedError();
}

}  // namespace drumlin::kv
