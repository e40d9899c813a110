// ShardRows: the state of one shard in memory while it is salvaged, without the bytes of bodies.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kv/memory/memory.h"
#include "shard/deduplication/sessions.h"
#include "shard/read_value.h"
#include "shard/state.h"
#include "shard/state_hash.h"

namespace drumlin::salvage {

class ShardRows {
 public:
  // The first generation that a snapshot can have.
  static constexpr uint32_t kGeneration = 2;

  explicit ShardRows(uint32_t shard) : keys(shard, kGeneration) {}

  ShardRows copy() const {
    ShardRows out(keys.shard());
    out.state = state;
    each_raw(keys.all(), [&](const std::string& key, std::string_view value) {
      out.set(key, std::string(value));
    });
    return out;
  }

  const kv::View& view() const { return *rows_; }
  void write(const kv::Batch& batch) {
    DRUMLIN_CHECK_OK(rows_->write(batch, kv::Access::kBlocking));
  }
  void set(const std::string& key, std::optional<std::string> value) {
    kv::Batch batch;
    value ? batch.put(key, std::move(*value)) : batch.remove(key);
    write(batch);
  }
  void remove(const std::string& key) { set(key, std::nullopt); }
  // A shard refuses to load replies of sessions that are from different times.
  Status remove_outdated_replies() {
    DRUMLIN_ASSIGN(const auto outdated, shard::Sessions::outdated_rows(view(), keys));
    for (const std::string& key : outdated)
      remove(key);
    return {};
  }
  bool has(const std::string& key) const { return rows_->get(key).value().has_value(); }

  // Calls visit(key, value) for the rows that begin with `prefix`. It may change rows.
  template <typename Visit>
  void each_raw(const std::string& prefix, const Visit& visit) const {
    const auto cursor = rows_->cursor(prefix, shard::Keys::after_prefix(prefix));
    for (; cursor->valid(); cursor->next())
      visit(std::string(cursor->key()), cursor->value());
  }
  void clear(const std::string& prefix) {
    each_raw(prefix, [this](const std::string& key, std::string_view /*value*/) { remove(key); });
  }
  // As shard::State::rows.
  uint64_t hash() const {
    uint64_t sum = 0;
    each_raw(keys.all(), [&](const std::string& key, std::string_view value) {
      sum += shard::row_hash(key, value);
    });
    return sum;
  }

  template <typename T>
  void put(const std::string& key, const T& value) {
    set(key, encode_value(value));
  }
  // These two fail only for rows of a later release: kUnsupported, kCorrupt.
  template <typename T>
  Result<std::optional<T>> get(const std::string& key) const {
    return shard::read_value<T>(*rows_, key, "row");
  }
  // Calls visit(key, reader of the key after the prefix, value). It may change rows.
  template <typename T, typename Visit>
  Status each(const std::string& prefix, const Visit& visit) const {
    return shard::each_row<T>(*rows_, prefix, [&](Reader rest, const T& value) -> Status {
      return visit(prefix + std::string(Reader(rest).rest()), rest, value);
    });
  }

  shard::Keys keys;
  shard::State state;  // its record is not among the rows

 private:
  std::unique_ptr<kv::Kv> rows_ = kv::make_memory();
};

}  // namespace drumlin::salvage
