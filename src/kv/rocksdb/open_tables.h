// OpenTables: opens all tables of a store after its start, and knows whether they are all open.
//
// Only then may the reactor read past the block cache (table_files.h). RocksDB opens a table under
// a lock, which a read of a closed table waits for, however long the disk takes. Tables that it
// writes are open from the beginning.
#pragma once

#include <rocksdb/db.h>

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace drumlin::kv {

class OpenTables {
 public:
  // With a limit of 0 it does nothing.
  explicit OpenTables(uint32_t max_open_files);

  // These are cheap, and for any thread.

  bool are_all_open() const { return has_opened_all_ && !may_close_some_; }
  bool has_work() const { return !has_opened_all_ && !may_close_some_ && !has_failed_; }
  void try_again() { has_failed_ = false; }
  void count_opened();
  void count_closed() { --open_; }

  // Blocks. For one thread at a time. Errors are left to the readers of the table.
  void open_some(rocksdb::DB& db);

 private:
  const int64_t capacity_;  // of RocksDB's cache of tables
  std::atomic<int64_t> open_ = 0;
  std::atomic<bool> may_close_some_;
  std::atomic<bool> has_opened_all_ = false;
  std::atomic<bool> has_failed_ = false;
  std::optional<std::vector<std::string>> first_keys_;  // of the tables that are left
};

}  // namespace drumlin::kv
