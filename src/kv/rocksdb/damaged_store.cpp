#include "kv/rocksdb/damaged_store.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/text/text.h"
#include "runtime/read_file.h"

namespace drumlin::kv {
namespace {

// The order of a table: ascending keys, and the latest write of a key first.
bool comes_first(const StoredRow& a, const StoredRow& b) {
  return std::tie(a.key, b.sequence) < std::tie(b.key, a.sequence);
}

Result<ObsoleteFiles> obsolete_files(BlockingDisk& disk, const std::string& directory,
                                     const std::vector<DirEntry>& entries) {
  ObsoleteFiles obsolete;
  for (const DirEntry& entry : entries) {
    if (entry.is_directory || !entry.name.starts_with("MANIFEST-")) continue;
    DRUMLIN_ASSIGN(const std::string bytes, read_damaged_file(disk, directory + "/" + entry.name));
    add_obsolete_files(bytes, obsolete);
  }
  return obsolete;
}

}  // namespace

// A position in the writes of one table, or of the logs.
class DamagedStore::Run {
 public:
  Run(const std::vector<StoredRow>& logged, std::string_view lower) : logged_(&logged) {
    const auto first = std::ranges::lower_bound(logged, lower, {}, &StoredRow::key);
    row_ = static_cast<size_t>(first - logged.begin());
  }
  Run(const Table& table, std::unique_ptr<BlockingFile> file, std::string_view lower)
      : table_(&table), file_(std::move(file)) {
    const auto first = std::ranges::lower_bound(table.blocks, lower, {}, &Table::Block::last_key);
    next_block_ = static_cast<size_t>(first - table.blocks.begin());
  }

  // Null at the end.
  const StoredRow* row() const {
    const std::vector<StoredRow>& rows = logged_ != nullptr ? *logged_ : block_;
    return row_ < rows.size() ? &rows[row_] : nullptr;
  }
  // Moves on to the first write of a key that is not less than `key`.
  Status skip_to(std::string_view key) {
    for (;;) {
      while (row() != nullptr && row()->key < key)
        ++row_;
      if (row() != nullptr || table_ == nullptr || next_block_ == table_->blocks.size()) return {};
      DRUMLIN_TRY(read(table_->blocks[next_block_++]).with_context(table_->path));
    }
  }

 private:
  Status read(const Table::Block& at) {
    std::string bytes(at.bytes, '\0');
    DRUMLIN_TRY(read_again(*file_, at.offset, bytes).status());
    auto block = decode_table_block(bytes);
    if (!block) return {Code::kCorrupt, "a block has changed since it was first read"};
    block_ = std::move(block->rows);
    row_ = 0;
    return {};
  }

  const std::vector<StoredRow>* logged_ = nullptr;
  const Table* table_ = nullptr;
  std::unique_ptr<BlockingFile> file_;
  size_t next_block_ = 0;
  std::vector<StoredRow> block_;
  size_t row_ = 0;
};

Result<std::unique_ptr<DamagedStore>> DamagedStore::open(BlockingDisk& disk,
                                                         const std::string& directory) {
  std::unique_ptr<DamagedStore> store(new DamagedStore(disk));
  DRUMLIN_ASSIGN(const std::vector<DirEntry> entries, disk.list(directory));
  DRUMLIN_ASSIGN(const ObsoleteFiles obsolete, obsolete_files(disk, directory, entries));
  for (const DirEntry& entry : entries) {
    const bool is_table = entry.name.ends_with(".sst");
    if (entry.is_directory || !(is_table || entry.name.ends_with(".log"))) continue;
    // A compaction drops deletions and sequence numbers, so rows of its inputs would look newer.
    const auto number = parse_unsigned(entry.name.substr(0, entry.name.find('.')));
    if (number && (is_table ? obsolete.tables.contains(*number) : *number < obsolete.logs_below))
      continue;
    const std::string path = directory + "/" + entry.name;
    DRUMLIN_ASSIGN(const std::string bytes, read_damaged_file(disk, path));
    if (is_table) {
      store->add_table(path, bytes);
    } else {
      std::ranges::move(rows_in_log(bytes), std::back_inserter(store->logged_));
    }
  }
  std::ranges::stable_sort(store->logged_, comes_first);
  return store;
}

// After a damaged block every offset is tried, until a block matches its checksum.
void DamagedStore::add_table(std::string path, std::string_view bytes) {
  Table table{std::move(path), {}, {}};
  const size_t first_gap = gaps_.size();
  std::string last_key;
  size_t data_end = 0;  // of the last intact data block
  uint64_t sequence = 0;
  std::optional<uint64_t> data_size;
  for (size_t at = 0; at < bytes.size() && !data_size;) {
    const auto block = decode_table_block(bytes.substr(at));
    if (block) data_size = block->data_size;
    if (!block || block->rows.empty() || block->rows.front().key < last_key) {
      ++at;
      continue;
    }
    if (table.blocks.empty()) table.first_key = block->rows.front().key;
    if (at != data_end) gaps_.push_back({last_key, block->rows.front().key, 0});
    for (const StoredRow& row : block->rows)
      sequence = std::max(sequence, row.sequence);
    last_key = block->rows.back().key;
    table.blocks.push_back({last_key, at, block->bytes});
    data_end = at += block->bytes;
  }
  if (data_size != data_end) gaps_.push_back({last_key, {}, 0});
  for (size_t i = first_gap; i < gaps_.size(); ++i)
    gaps_[i].sequence = table.blocks.empty() ? UINT64_MAX : sequence;
  if (!table.blocks.empty()) tables_.push_back(std::move(table));
}

Status DamagedStore::scan(std::string_view lower, std::string_view upper,
                          const std::function<bool(Row)>& visit) const {
  std::vector<Run> runs;
  runs.emplace_back(logged_, lower);
  for (const Table& table : tables_) {
    if (table.blocks.back().last_key < lower || (!upper.empty() && table.first_key >= upper)) {
      continue;
    }
    DRUMLIN_ASSIGN(auto file, disk_.open(table.path, OpenMode::kRead));
    runs.emplace_back(table, std::move(file), lower);
  }
  for (std::string from(lower); upper.empty() || from < upper;) {
    const StoredRow* next = nullptr;
    for (Run& run : runs) {
      DRUMLIN_TRY(run.skip_to(from));
      const StoredRow* const row = run.row();
      if (row != nullptr && (next == nullptr || comes_first(*row, *next))) next = row;
    }
    if (next == nullptr || (!upper.empty() && next->key >= upper)) break;
    const bool certain = std::ranges::none_of(gaps_, [&](const Gap& gap) {
      return gap.contains(next->key) && next->sequence <= gap.sequence;
    });
    if (!visit({next->key, next->value, certain})) break;
    from = next->key + '\0';
  }
  return {};
}

Result<std::optional<DamagedStore::Row>> DamagedStore::get(const std::string& key) const {
  std::optional<Row> found;
  DRUMLIN_TRY(scan(key, key + '\0', [&](Row row) {
    found = std::move(row);
    return false;
  }));
  return found;
}

}  // namespace drumlin::kv
