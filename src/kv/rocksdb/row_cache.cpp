#include "kv/rocksdb/row_cache.h"

#include <utility>

namespace drumlin::kv {
namespace {

constexpr size_t kMaxCachedRowBytes = 4 << 10;

}  // namespace

RowCache::RowCache(uint64_t bytes, std::function<bool(std::string_view)> keys)
    : table_bytes_(bytes / 2), keys_(std::move(keys)) {}

Result<RowCache::Row> RowCache::get(std::string_view key,
                                    const std::function<Result<Row>()>& read) {
  if (!wants(key)) return read();
  Result<Row> row = Row();
  uint64_t writes = 0;
  const bool cached = state_.with([&](State& state) {
    writes = state.writes;
    const auto recent = state.newer.find(key);
    const auto found = recent ? recent : state.older.find(key);
    if (found && found->value) row->emplace(*found->value);
    if (found && !recent) keep(state, *found);
    return found.has_value();
  });
  if (cached) return row;
  row = read();
  if (!row.ok() || (*row && (*row)->size() > kMaxCachedRowBytes)) return row;
  // A write since the read began may have replaced the row.
  state_.with([&](State& state) {
    if (state.writes == writes) keep(state, {key, *row});
  });
  return row;
}

void RowCache::written(const Batch& batch) {
  state_.with([&](State& state) {
    ++state.writes;
    std::string scratch;
    for (const auto& [key, value] : batch.changes()) {
      if (!wants(key)) continue;
      if (value && value->size() <= kMaxCachedRowBytes) {
        keep(state, {key, value->flat(scratch)});
      } else {
        state.newer.erase(key);
        state.older.erase(key);
      }
    }
  });
}

void RowCache::keep(State& state, const RowView& row) const {
  state.newer.set(row);
  if (state.newer.bytes() >= table_bytes_) state.older = std::exchange(state.newer, {});
}

}  // namespace drumlin::kv
