// Decodes RocksDB's tables and logs without RocksDB, which refuses a whole file if one byte of its
// index is damaged. Pure. Only what rocksdb.cpp configures is understood: block-based tables with
// XXH3 checksums and without compression, puts and deletes, one column family.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace drumlin::kv {

// One write of a key. Of several, the one with the highest sequence number is the latest.
struct StoredRow {
  std::string key;
  uint64_t sequence = 0;
  std::optional<std::string> value;  // nothing: the key was removed
};

// A table (`*.sst`) begins with its data blocks. Filters, index and properties follow.
struct TableBlock {
  size_t bytes = 0;                   // with its trailer
  std::vector<StoredRow> rows;        // of a data block: ascending by key, latest write first
  std::optional<uint64_t> data_size;  // of the properties block: where the data blocks end
};

// The block with which `bytes` begin, if it is intact and has entries. A block's end is found from
// its own contents, so the table's index is not needed.
std::optional<TableBlock> decode_table_block(std::string_view bytes);

// The writes in all intact records of a log (`*.log`), including records after damage.
std::vector<StoredRow> rows_in_log(std::string_view log);

// Files that RocksDB no longer uses, by the numbers in their names. A crash may leave them behind.
struct ObsoleteFiles {
  std::set<uint64_t> tables;
  uint64_t logs_below = 0;
};
// Adds what the intact records of a MANIFEST say.
void add_obsolete_files(std::string_view manifest, ObsoleteFiles& obsolete);

// The length of the longest prefix of a log or a MANIFEST that consists of intact records.
size_t whole_records(std::string_view log);

}  // namespace drumlin::kv
