#include "salvage/old_stores.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/codec.h"
#include "base/search.h"
#include "shard/keys.h"

namespace drumlin::salvage {
namespace {

Status find_generations(OldStores::Store& store) {
  std::string from;
  do {
    std::optional<std::string> next;
    DRUMLIN_TRY(store.rows->scan(from, {}, [&](kv::DamagedStore::Row row) {
      if (row.value && row.key.size() > shard::Keys::kPrefixBytes) next = std::move(row.key);
      return !next;
    }));
    if (!next) break;
    Reader key(*next);
    const uint32_t shard = key.u16_be();
    store.generations[shard].push_back(key.u32_be());
    from = shard::Keys::after_prefix(next->substr(0, shard::Keys::kPrefixBytes));
  } while (!from.empty());
  return {};
}

}  // namespace

Result<std::shared_ptr<const OldStores>> OldStores::open(
    BlockingDisk& disk, const std::vector<std::string>& directories,
    std::shared_ptr<const bodies::Values> values) {
  auto out = std::make_shared<OldStores>();
  out->values_ = std::move(values);
  for (const std::string& directory : directories) {
    Store& store = out->stores_.emplace_back();
    DRUMLIN_ASSIGN(store.rows, kv::DamagedStore::open(disk, directory));
    DRUMLIN_TRY(find_generations(store));
  }
  return std::shared_ptr<const OldStores>(std::move(out));
}

std::vector<std::string> OldStores::rows_of(const bodies::PieceKey& piece,
                                            const OnRead& on_read) const {
  constexpr uint32_t kChunks = bodies::BodyKey::kChunks;
  std::vector<std::string> rows;
  for (const Store& store : stores_) {
    const auto generations = store.generations.find(piece.body.shard);
    if (generations == store.generations.end()) continue;
    for (const uint32_t generation : generations->second) {
      if ((generation == kChunks) != (piece.body.generation == kChunks)) continue;
      bodies::PieceKey there = piece;
      there.body.generation = generation;
      auto row = store.rows->get(there.encode());
      if (on_read) on_read(row.status());
      if (!row.ok() || !*row || !(*row)->value) continue;
      std::string& value = *(*row)->value;
      if (!contains(rows, value)) rows.push_back(std::move(value));
    }
  }
  return rows;
}

std::vector<bool> OldStores::compare_with_rows(const bodies::PieceKey& piece,
                                               std::string_view value) const {
  std::vector<bool> out;
  for (const std::string& row : rows_of(piece)) {
    if (values_ != nullptr && values_->is_row(row)) out.push_back(values_->matches(row, value));
  }
  return out;
}

bool OldStores::offer(const bodies::PieceKey& piece, const bodies::KvBodyStore::Accept& accept,
                      const OnRead& on_read) const {
  return std::ranges::any_of(rows_of(piece, on_read), [&](const std::string& row) {
    if (values_ == nullptr || !values_->is_row(row)) return accept(row);
    const auto value = values_->reader()->read(piece.encode(), row, kv::Access::kBlocking);
    if (on_read) on_read(value.status());
    return value.ok() && accept(*value);
  });
}

}  // namespace drumlin::salvage
