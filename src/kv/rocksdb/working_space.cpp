#include "kv/rocksdb/working_space.h"

#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <optional>

namespace drumlin::kv {
namespace {

constexpr uint64_t kBytesBesideARow = 32;    // in a table, at most
constexpr uint64_t kBuffersWithPending = 5;  // four write buffers, and the pending rows
constexpr uint64_t kTablesPerCompaction = 4;
// A purge rewrites the whole store, so it waits until there is one tombstone per this many rows.
constexpr uint64_t kRowsPerTombstone = 64;
// In a large store tombstones would fill the disk before that: each counts as this many bytes
// against the size of a compaction.
constexpr uint64_t kTombstoneWeight = 256;
// A store below this part of a compaction has nothing to give back.
constexpr uint64_t kNegligiblePart = 16;

// The last key of the first table of the last level that is not before `from`.
std::optional<std::string> end_of_next_table(rocksdb::DB& db, const std::string& from) {
  rocksdb::ColumnFamilyMetaData tables;
  db.GetColumnFamilyMetaData(&tables);
  for (const rocksdb::SstFileMetaData& table : tables.levels.back().files) {
    if (table.largestkey >= from) return table.largestkey;
  }
  return std::nullopt;
}

rocksdb::Status compact(rocksdb::DB& db, const RemovalCounts::Span& span) {
  const rocksdb::Slice begin(span.first);
  const rocksdb::Slice end = span.last ? rocksdb::Slice(*span.last) : rocksdb::Slice();
  rocksdb::CompactRangeOptions how;
  how.exclusive_manual_compaction = false;
  how.allow_write_stall = true;  // otherwise it waits for compactions that may be paused
  // Tombstones may have reached the last level while a snapshot still needed their rows.
  how.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  return db.CompactRange(how, &begin, span.last ? &end : nullptr);
}

// A compaction of level 0 takes all its tables, whatever max_compaction_bytes says. If large values
// make these tables large, writes must wait for it before there are many.
void limit_level_zero(rocksdb::DB& db, uint64_t compaction_bytes) {
  constexpr int kMaxLargeTables = 3;
  rocksdb::ColumnFamilyMetaData tables;
  db.GetColumnFamilyMetaData(&tables);
  const auto is_large = [&](const rocksdb::SstFileMetaData& table) {
    return table.size > compaction_bytes / 5;
  };
  if (std::ranges::none_of(tables.levels.front().files, is_large) ||
      db.GetOptions().level0_stop_writes_trigger == kMaxLargeTables) {
    return;
  }
  const std::string max = std::to_string(kMaxLargeTables);
  // After a failure the next flush tries again.
  db.SetOptions({{"level0_file_num_compaction_trigger", "2"},
                 {"level0_slowdown_writes_trigger", max},
                 {"level0_stop_writes_trigger", max}})
      .PermitUncheckedError();
}

}  // namespace

void WorkingSpace::limit(const RocksOptions& in, rocksdb::Options& out) {
  const uint64_t max = in.space.compaction_bytes;
  if (max == 0) return;
  out.max_compaction_bytes = max;
  out.target_file_size_base = std::min(out.target_file_size_base, max / kTablesPerCompaction);
  // Opening would start those that were due when the store last stopped.
  out.disable_auto_compactions = in.space.free_bytes() < max;
}

WorkingSpace::WorkingSpace(rocksdb::DB& db, const RocksOptions& options)
    : db_(db),
      space_(options.space),
      buffer_bytes_(kBuffersWithPending * options.write_buffer_bytes) {
  measure();
}

void WorkingSpace::wrote(const Batch& batch) {
  written_.fetch_add(batch.bytes() + kBytesBesideARow * batch.changes().size(),
                     std::memory_order_relaxed);
}

// RocksDB flushes full buffers by itself.
Upkeep::Room WorkingSpace::needed() const {
  const uint64_t flushed = flushed_;
  const uint64_t written = std::max<uint64_t>(written_, flushed);
  return {std::min(written - flushed, buffer_bytes_),
          std::min<uint64_t>(table_bytes_, space_.compaction_bytes)};
}

bool WorkingSpace::has_room() const {
  const Upkeep::Room room = needed();
  return space_.free_bytes() >= room.flush_bytes + room.compaction_bytes;
}

void WorkingSpace::measure() {
  uint64_t bytes = 0;
  if (space_.compaction_bytes == 0 ||
      !db_.GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes)) {
    return;
  }
  if (table_bytes_.exchange(bytes) != bytes && bytes >= space_.compaction_bytes / kNegligiblePart)
    purge_due_ = true;
}

// While compactions are paused RocksDB does not stall writes for them.
uint64_t WorkingSpace::before_flush() {
  const FlagLock lock(pausing_, /*may_wait=*/false);
  if (space_.compaction_bytes == 0 || !lock.had()) return written_;
  limit_level_zero(db_, space_.compaction_bytes);
  const bool pause = !has_room();
  // A compaction that began before the pause may end it by stopping the writes, under its old
  // options. Setting the option again makes RocksDB decide anew.
  uint64_t writes_stopped = 0;
  if (pause) db_.GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &writes_stopped);
  // A call that fails may have set the option all the same, so it is read back each time.
  if (pause != db_.GetOptions().disable_auto_compactions || writes_stopped != 0)
    db_.SetOptions({{"disable_auto_compactions", pause ? "true" : "false"}}).PermitUncheckedError();
  return written_;
}

void WorkingSpace::flushed(uint64_t written) {
  for (uint64_t known = flushed_; known < written;)
    flushed_.compare_exchange_weak(known, written);
  measure();
}

bool WorkingSpace::worth_a_purge() const {
  rocksdb::TablePropertiesCollection tables;
  if (!db_.GetPropertiesOfAllTables(&tables).ok()) return false;  // readers report damage
  uint64_t rows = 0;
  uint64_t tombstones = 0;
  for (const auto& [name, table] : tables) {
    rows += table->num_entries;
    tombstones += table->num_deletions;
  }
  return tombstones * kRowsPerTombstone > rows ||
         tombstones * kTombstoneWeight > space_.compaction_bytes;
}

bool WorkingSpace::purge_some(rocksdb::Status& status) {
  if (purge_from_.empty()) {
    purge_due_ = false;
    if (!worth_a_purge()) return true;
    purge_due_ = true;
  }
  if (!has_room()) return false;
  const std::optional<std::string> last = end_of_next_table(db_, purge_from_);
  status = compact(db_, {purge_from_, last});
  if (!status.ok()) return true;
  purge_from_ = last ? *last + '\0' : std::string();
  // After a purge that has changed the size, the tombstones that came meanwhile are counted.
  if (purge_from_.empty()) {
    purge_due_ = false;
    measure();
  }
  return true;
}

void WorkingSpace::choose_tables(RemovalCounts& removals) {
  rocksdb::ColumnFamilyMetaData all;
  db_.GetColumnFamilyMetaData(&all);
  const rocksdb::LevelMetaData& lowest = all.levels.back();
  std::vector<RemovalCounts::Table> tables;
  for (const rocksdb::SstFileMetaData& table : lowest.files)
    tables.push_back(
        {table.largestkey, table.size + ((all.size - lowest.size) / lowest.files.size())});
  if (tables.empty()) tables.push_back({{}, all.size});
  chosen_ = removals.take_spans(tables);
  has_chosen_ = !chosen_.empty();
}

rocksdb::Status WorkingSpace::drop_tombstones() {
  const bool fits = space_.compaction_bytes == 0 || has_room();
  const rocksdb::Status status = fits ? compact(db_, chosen_.back()) : rocksdb::Status::OK();
  chosen_.pop_back();
  has_chosen_ = !chosen_.empty();
  measure();
  return status;
}

}  // namespace drumlin::kv
