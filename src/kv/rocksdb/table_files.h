// Lets a non-blocking read take the blocks of tables from the page cache.
//
// RocksDB's own non-blocking reads stop at its block cache. A store that is larger than that cache
// would send nearly every request to another thread, and do its work twice.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>

#include "kv/api/kv.h"
#include "kv/rocksdb/open_tables.h"
#include "kv/rocksdb/rocksdb.h"

namespace drumlin::kv {

// Tells the files of tables whether this thread's calls of RocksDB may wait for the disk. RocksDB
// does not pass the options of a read on to all of its file operations.
class [[nodiscard]] AccessScope {
 public:
  explicit AccessScope(Access access);
  ~AccessScope();
  AccessScope(const AccessScope&) = delete;
  AccessScope& operator=(const AccessScope&) = delete;

 private:
  Access outer_;
};

// `files`, but within an AccessScope of kNonBlocking, whatever needs the device fails with a status
// for which IsBusy() is true. It tells `tables` of the files. REQUIRES: `place.disk`.
std::shared_ptr<rocksdb::FileSystem> with_table_files(
    const std::shared_ptr<rocksdb::FileSystem>& files, RocksOptions::Place place,
    std::shared_ptr<OpenTables> tables);

}  // namespace drumlin::kv
