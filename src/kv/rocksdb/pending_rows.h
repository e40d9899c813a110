// PendingRows: the latest writes, before RocksDB has them (decision 70).
//
// An insert into RocksDB's write buffer costs ten times one into a hash table, and most entries of
// a shard rewrite the same few rows. So small batches are combined in a table. A full table is
// sealed, which makes it immutable, and is then written to RocksDB as one sorted batch, usually by
// a job. Tables are written in order, so RocksDB always has a prefix of the batches.
//
// Any thread may call it, but only one at a time may write tables to RocksDB.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/guarded.h"
#include "kv/api/kv.h"
#include "kv/rocksdb/row_table.h"

namespace drumlin::kv {

class PendingRows {
 public:
  using Tables = std::vector<std::shared_ptr<const RowTable>>;  // the oldest first

  // `table_bytes`: the size of a full table. All tables together have at most four times as much.
  explicit PendingRows(size_t table_bytes) : table_bytes_(table_bytes) {}

  // False, and no change: the batch is too large, or there is no room.
  bool add(const Batch& batch);
  // The row's value, if a table has the row. The inner nullopt means that the row was removed.
  std::optional<std::optional<std::string>> find(std::string_view key) const;

  // Whether a table is full or sealed.
  bool due() const;
  // Whether there are rows, and so few that the reactor can write them.
  bool few() const;
  // Passes the tables to `write` in order, and drops each one that it has written.
  Status write_all(const std::function<Status(const RowTable&)>& write);

  // Calls `open_below`, which opens a snapshot or cursor of RocksDB. Returns the tables that, on
  // top of it, give the state of this moment.
  Tables freeze(const std::function<void()>& open_below);

 private:
  struct State {
    void seal();
    size_t bytes() const;
    RowTable open;
    Tables sealed;
  };

  const size_t table_bytes_;
  Guarded<State> state_;
};

// `below` with the tables on top.
std::unique_ptr<View> view_with(PendingRows::Tables tables, std::unique_ptr<View> below);
// The same for a cursor of [lower, upper) that is at its first key.
std::unique_ptr<Cursor> cursor_with(const PendingRows::Tables& tables,
                                    std::unique_ptr<Cursor> below, std::string_view lower,
                                    std::string_view upper);

}  // namespace drumlin::kv
