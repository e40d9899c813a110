// DamagedStore: reads the intact rows of a RocksDB directory, even if other parts are damaged or
// missing. It needs neither the MANIFEST nor the indexes of tables, and it never writes. A damaged
// block of a table loses only its own rows, about 8 KiB. What is left of the MANIFEST serves to
// skip obsolete files.
//
// All calls block, and may run on several threads at once.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "kv/rocksdb/file_formats.h"
#include "runtime/disk.h"

namespace drumlin::kv {

class DamagedStore {
 public:
  // Reads every table once, and keeps one key for each block in memory. `disk` must outlive it.
  static Result<std::unique_ptr<DamagedStore>> open(BlockingDisk& disk,
                                                    const std::string& directory);

  // The key range that a lost part of a table may have covered.
  struct Gap {
    std::string after;      // the last key before the gap; empty: no lower bound
    std::string before;     // the first key after the gap; empty: no upper bound
    uint64_t sequence = 0;  // the highest in the rest of the table: later writes hide the gap

    bool contains(std::string_view key) const {
      return key > after && (before.empty() || key < before);
    }
  };
  const std::vector<Gap>& gaps() const { return gaps_; }

  // The latest readable write of a key.
  struct Row {
    std::string key;
    std::optional<std::string> value;  // nothing: the key was removed
    bool certain = true;               // false: a gap may have had a later write
  };
  // Visits the rows in [lower, upper) in ascending order, until `visit` returns false. An empty
  // `upper` means no end. kIo, kCorrupt: a block that was intact in open() cannot be read now.
  Status scan(std::string_view lower, std::string_view upper,
              const std::function<bool(Row)>& visit) const;
  Result<std::optional<Row>> get(const std::string& key) const;

 private:
  struct Table {
    struct Block {
      std::string last_key;
      size_t offset = 0;
      size_t bytes = 0;
    };
    std::string path;
    std::string first_key;
    std::vector<Block> blocks;
  };
  class Run;

  explicit DamagedStore(BlockingDisk& disk) : disk_(disk) {}
  void add_table(std::string path, std::string_view bytes);

  BlockingDisk& disk_;
  std::vector<Table> tables_;
  std::vector<StoredRow> logged_;  // of all logs, in the order of a table
  std::vector<Gap> gaps_;
};

}  // namespace drumlin::kv
