#include "kv/rocksdb/open_tables.h"

#include <rocksdb/metadata.h>

#include <memory>

namespace drumlin::kv {
namespace {

constexpr int64_t kOtherFiles = 10;  // RocksDB subtracts them from max_open_files
constexpr int kTablesPerStep = 8;

}  // namespace

OpenTables::OpenTables(uint32_t max_open_files)
    : capacity_(int64_t{max_open_files} - kOtherFiles), may_close_some_(capacity_ <= 0) {}

void OpenTables::count_opened() {
  if (++open_ >= capacity_) may_close_some_ = true;
}

void OpenTables::open_some(rocksdb::DB& db) {
  if (!first_keys_) {
    std::vector<rocksdb::LiveFileMetaData> tables;
    db.GetLiveFilesMetaData(&tables);
    first_keys_.emplace();
    for (const rocksdb::LiveFileMetaData& table : tables)
      first_keys_->push_back(table.smallestkey);
  }
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;
  options.max_skippable_internal_keys = 1;
  const std::unique_ptr<rocksdb::Iterator> rows(db.NewIterator(options));
  for (int n = 0; n < kTablesPerStep && !first_keys_->empty(); ++n) {
    rows->Seek(first_keys_->back());
    has_failed_ = !rows->status().ok() && !rows->status().IsIncomplete();
    if (has_failed_) return;
    first_keys_->pop_back();
  }
  has_opened_all_ = first_keys_->empty();
}

}  // namespace drumlin::kv
