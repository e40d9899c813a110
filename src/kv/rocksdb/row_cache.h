// RowCache: the latest state of single rows, so that a read of a row that was recently read or
// written does not search RocksDB's write buffers and tables. Most writes read their row first.
//
// It is written through, and so holds nothing that the store lacks. Snapshots and cursors bypass
// it. Rows enter the newer of two tables, also when they are found in the older one. When the newer
// one is full, the older one is dropped.
//
// Any thread may call it. A row must not be written while another write of it is in progress.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/concurrency/guarded.h"
#include "base/status.h"
#include "kv/api/kv.h"
#include "kv/rocksdb/row_table.h"

namespace drumlin::kv {

class RowCache {
 public:
  using Row = std::optional<std::string>;  // nullopt: it is absent
  // Caches the keys that `keys` accepts: none if it is empty, or if `bytes` is 0.
  RowCache(uint64_t bytes, std::function<bool(std::string_view key)> keys);

  // Returns the cached row, or else what `read` returns.
  Result<Row> get(std::string_view key, const std::function<Result<Row>()>& read);
  // Call it when the batch has been written.
  void written(const Batch& batch);

 private:
  struct State {
    RowTable newer;  // its rows hide those of `older`
    RowTable older;
    uint64_t writes = 0;
  };
  bool wants(std::string_view key) const { return table_bytes_ != 0 && keys_ && keys_(key); }
  void keep(State& state, const RowView& row) const;

  const uint64_t table_bytes_;
  const std::function<bool(std::string_view)> keys_;
  Guarded<State> state_;
};

}  // namespace drumlin::kv
