// RowCache: the latest state of single rows, so that a read of a row that was recently read or
// written does not search RocksDB's write buffers and tables. Most writes read their row first.
//
// It is written through, and so holds nothing that RocksDB lacks. Snapshots and cursors bypass it.
// Any thread may call it. A row must not be written while another write of it is in progress.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/guarded.h"
#include "base/status.h"
#include "kv/api/kv.h"

namespace rocksdb {
class Cache;
}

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
  bool wants(std::string_view key) const { return rows_ != nullptr && keys_(key); }
  void keep(std::string_view key, Row row);

  const std::function<bool(std::string_view)> keys_;
  const std::shared_ptr<rocksdb::Cache> rows_;
  Guarded<uint64_t> writes_;  // rows_ changes only under its lock
};

}  // namespace drumlin::kv
