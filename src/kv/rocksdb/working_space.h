// WorkingSpace: keeps RocksDB's flushes and compactions within the free space of the disk, and
// makes it give back the space of removed rows.
//
// A compaction writes its output before it deletes its input, and the store stops if it finds the
// disk full. So compactions are limited in size, and paused while the largest would not fit.
//
// A removal is only a small tombstone, which starts no compaction. A purge compacts the whole
// store, one table of the last level at a time, once there are enough tombstones. That is for a
// disk that is short of space. Otherwise only tables with many tombstones are compacted, after the
// removals have ended (removal_counts.h).
//
// Callable from any thread.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "base/concurrency/flag_lock.h"
#include "kv/api/kv.h"
#include "kv/rocksdb/removal_counts.h"
#include "kv/rocksdb/rocksdb.h"

namespace drumlin::kv {

class WorkingSpace {
 public:
  // For the options with which the store is opened. Blocks.
  static void limit(const RocksOptions& in, rocksdb::Options& out);
  // `db` must outlive it.
  WorkingSpace(rocksdb::DB& db, const RocksOptions& options);

  // These are cheap.

  void wrote(const Batch& batch);
  Upkeep::Room needed() const;
  bool purge_due() const { return purge_due_; }
  bool has_chosen_tables() const { return has_chosen_; }

  // These block.

  // Pauses or resumes compactions. Returns the argument for flushed().
  uint64_t before_flush();
  void flushed(uint64_t written);
  // One step of a purge, if that is worth it. For one thread at a time. `status` is RocksDB's.
  // False: the disk has no room for it.
  bool purge_some(rocksdb::Status& status);
  // Chooses the tables for drop_tombstones(). For the same thread.
  void choose_tables(RemovalCounts& removals);
  // Compacts the next of them, unless the disk has no room. REQUIRES: has_chosen_tables().
  rocksdb::Status drop_tombstones();

 private:
  void measure();
  bool has_room() const;
  bool worth_a_purge() const;

  rocksdb::DB& db_;
  const RocksOptions::Space space_;
  const uint64_t buffer_bytes_;        // of all write buffers together
  std::atomic<uint64_t> written_ = 0;  // since the start
  std::atomic<uint64_t> flushed_ = 0;  // of these
  std::atomic<uint64_t> table_bytes_ = 0;
  std::atomic<bool> purge_due_ = false;
  LockFlag pausing_;        // held while compactions are paused or resumed
  std::string purge_from_;  // empty: no purge is in progress
  std::vector<RemovalCounts::Span> chosen_;
  std::atomic<bool> has_chosen_ = false;
};

}  // namespace drumlin::kv
