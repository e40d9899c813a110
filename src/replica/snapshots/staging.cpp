#include "replica/snapshots/staging.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "shard/keys.h"

namespace drumlin::replica {
namespace {

constexpr size_t kRemovalsPerBatch = 1000;

Result<bool> is_staged(kv::Kv& kv, const kv::View& view, const std::string& key, uint64_t hash) {
  if (hash == 0) {
    // Unlike get(), a cursor does not read the value.
    const auto cursor = view.cursor(key, key + '\0');
    DRUMLIN_TRY(cursor->status());
    return cursor->valid();
  }
  const auto value = view.get(key);
  if (value.is(Code::kCorrupt) && kv.upkeep().damage().ok()) return false;
  DRUMLIN_TRY(value.status());
  return *value && hash_of_offer(**value) == hash;
}

}  // namespace

uint64_t hash_of_offer(std::string_view value) {
  return xxh3(value) | 1U;
}

Result<std::vector<uint32_t>> lacking_rows(kv::Kv& kv, const std::string& prefix,
                                           std::span<const SnapshotPart::Row> rows) {
  const auto view = kv.snapshot(kv::Access::kBlocking);
  std::vector<uint32_t> out;
  for (uint32_t i = 0; i < rows.size(); ++i) {
    if (!rows[i].offered) continue;
    DRUMLIN_ASSIGN(const bool staged, is_staged(kv, *view, prefix + rows[i].key, rows[i].hash));
    if (!staged) out.push_back(i);
  }
  return out;
}

Status stage_rows(kv::Kv& kv, const std::string& prefix, const RowRange& range) {
  if (range.rows.empty() && !range.to_the_end) return {};
  const std::string lower = range.after.empty() ? prefix : prefix + std::string(range.after) + '\0';
  const std::string upper =
      range.to_the_end ? shard::Keys::after_prefix(prefix) : prefix + range.rows.back().key + '\0';
  const auto view = kv.snapshot(kv::Access::kBlocking);
  const auto cursor = view->cursor(lower, upper);
  kv::Batch batch;
  for (; cursor->valid(); cursor->next()) {
    const std::string_view key = cursor->key().substr(prefix.size());
    if (std::ranges::binary_search(range.rows, key, {}, &SnapshotPart::Row::key)) continue;
    batch.remove(cursor->key());
    if (batch.changes().size() < kRemovalsPerBatch) continue;
    DRUMLIN_TRY(kv.write(batch, kv::Access::kBlocking));
    batch.clear();
  }
  DRUMLIN_TRY(cursor->status());
  for (const SnapshotPart::Row& row : range.rows) {
    if (!row.offered) batch.put(prefix + row.key, row.value);
  }
  return batch.empty() ? Status() : kv.write(batch, kv::Access::kBlocking);
}

}  // namespace drumlin::replica
