#include "kv/rocksdb/rocksdb.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <exception>

#include "base/check.h"
#include "base/concurrency/flag_lock.h"
#include "kv/rocksdb/empty_ranges.h"
#include "kv/rocksdb/manifest.h"
#include "kv/rocksdb/pending_rows.h"
#include "kv/rocksdb/removal_counts.h"
#include "kv/rocksdb/row_cache.h"
#include "kv/rocksdb/status.h"
#include "kv/rocksdb/store_directory.h"
#include "kv/rocksdb/table_files.h"
#include "kv/rocksdb/working_space.h"

namespace drumlin::kv {
namespace {

constexpr uint64_t kTablesPerWriteBuffer = 16;  // of pending rows

rocksdb::Slice slice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}
std::string_view view(const rocksdb::Slice& bytes) {
  return {bytes.data(), bytes.size()};
}

// How far a read may go for a block.
enum class Reach : unsigned char { kBlockCache, kPageCache, kDisk };

Access access_of(Reach reach) {
  return reach == Reach::kDisk ? Access::kBlocking : Access::kNonBlocking;
}

rocksdb::ReadOptions read_options(Reach reach, const rocksdb::Snapshot* snapshot) {
  rocksdb::ReadOptions out;
  out.read_tier = reach == Reach::kBlockCache ? rocksdb::kBlockCacheTier : rocksdb::kReadAllTier;
  // No release has removed ranges. While it looks for them, RocksDB 7.8 drops the error of the first
  // read in a table, and the scan leaves out the rest of that level (its pull request 11782).
  out.ignore_range_deletions = true;
  out.verify_checksums = true;
  out.snapshot = snapshot;
  return out;
}

rocksdb::WriteOptions write_options(Access access) {
  rocksdb::WriteOptions out;
  out.disableWAL = true;
  out.no_slowdown = access == Access::kNonBlocking;
  return out;
}

// The first error of a background job ends the store. RocksDB itself keeps some for passing ones (a
// full disk, say): flush() then waits for good, or writes are taken without any limit to their
// buffers. The first damage, wherever it is met, is remembered. On any thread.
class Failure final : public rocksdb::EventListener {
 public:
  explicit Failure(std::function<Status()> before_flush) : before_flush_(std::move(before_flush)) {}

  // OK until there is one. Never kNoSpace: callers would wait for space, which no longer helps.
  Status get() const {
    Status error = error_.get();
    if (!error.is(Code::kNoSpace)) return error;
    return {Code::kIo, "it has stopped because the disk was full: " + error.message()};
  }
  Status damage() const { return damage_.get(); }
  // As status_of().
  Status seen(const rocksdb::Status& s) {
    Status status = status_of(s);
    if (status.is(Code::kCorrupt)) damage_.set(status);
    return status;
  }

  void OnFlushBegin(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& /*info*/) override {
    const Status ready = before_flush_ && get().ok() ? before_flush_() : Status();
    if (!ready.ok()) error_.set(ready.with_context("before a flush"));
  }
  void OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/,
                         rocksdb::Status* error) override {
    *error = rocksdb::Status(*error, rocksdb::Status::Severity::kFatalError);
    error_.set(seen(*error));
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* recover) override {
    *recover = false;
  }

 private:
  class First {
   public:
    Status get() const { return told_.load(std::memory_order_acquire) ? status_ : Status(); }
    void set(const Status& status) {
      if (taken_.exchange(true)) return;
      status_ = status;
      told_.store(true, std::memory_order_release);
    }

   private:
    std::atomic<bool> taken_ = false;
    std::atomic<bool> told_ = false;
    Status status_;
  };
  const std::function<Status()> before_flush_;
  First error_;
  First damage_;
};

// RocksDB cannot be told to leave a flush alone. But it cannot end one without making a file.
class GuardedFiles final : public rocksdb::FileSystemWrapper {
 public:
  GuardedFiles(const std::shared_ptr<rocksdb::FileSystem>& files,
               std::shared_ptr<const Failure> failure)
      : rocksdb::FileSystemWrapper(files), failure_(std::move(failure)) {}
  const char* Name() const override { return "drumlin guard"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    const Status status = failure_->get();
    if (!status.ok()) return rocksdb::IOStatus::IOError(status.message());
    return target()->NewWritableFile(path, options, file, debug);
  }

 private:
  std::shared_ptr<const Failure> failure_;
};

class GuardedEnv final : public rocksdb::EnvWrapper {
 public:
  GuardedEnv(rocksdb::Env* env, const std::shared_ptr<rocksdb::FileSystem>& files,
             const std::shared_ptr<const Failure>& failure)
      : rocksdb::EnvWrapper(env) {
    file_system_ = std::make_shared<GuardedFiles>(files, failure);
    system_clock_ = env->GetSystemClock();
  }
  const char* Name() const override { return "drumlin guard"; }
};

// Work of cursors on rows in the write buffer that were overwritten or removed. They stay there
// until a flush, which never comes if clients only list.
class Waste {
 public:
  // A flush and its share of compactions cost about as much as a step for each 8 bytes.
  explicit Waste(size_t write_buffer_bytes) : worth_a_flush_(write_buffer_bytes / 8) {}

  // This thread's work in write buffers so far, in steps.
  static uint64_t steps() {
    constexpr uint64_t kStepsOfASeek = 8;
    const rocksdb::PerfContext& counts = *rocksdb::get_perf_context();
    return counts.next_on_memtable_count + kStepsOfASeek * counts.seek_on_memtable_count;
  }
  void add(uint64_t steps) { steps_.fetch_add(steps, std::memory_order_relaxed); }
  void clear() { steps_.store(0, std::memory_order_relaxed); }
  bool worth_a_flush() const { return steps_.load(std::memory_order_relaxed) > worth_a_flush_; }

 private:
  const uint64_t worth_a_flush_;
  std::atomic<uint64_t> steps_ = 0;
};

// What the cursors of one store know about its dead rows.
struct DeadRows {
  Waste waste;
  const std::function<void(uint64_t)> on_skipped;
  RemovalCounts removals;
  EmptyRanges ranges = {};
};

// RocksDB's iterator stops after some tombstones. The cursor then jumps over the rest, if they are
// known, and notes the range that it has found empty.
class RocksCursor final : public Cursor {
 public:
  // `horizon`: as EmptyRanges::horizon(), from before `snapshot` or this call.
  RocksCursor(rocksdb::DB& db, std::shared_ptr<Failure> failure, DeadRows& dead, uint64_t horizon,
              Reach reach, const rocksdb::Snapshot* snapshot, std::string_view lower,
              std::string_view upper)
      : failure_(std::move(failure)),
        dead_(dead),
        reach_(reach),
        horizon_(horizon),
        lower_(lower),
        upper_(upper),
        lower_slice_(slice(lower_)),
        upper_slice_(slice(upper_)) {
    const AccessScope scope(access_of(reach_));
    rocksdb::ReadOptions options = read_options(reach, snapshot);
    options.iterate_lower_bound = &lower_slice_;
    if (!upper_.empty()) options.iterate_upper_bound = &upper_slice_;
    options.max_skippable_internal_keys = EmptyRanges::kMinTombstones;
    it_.reset(db.NewIterator(options));
    seek(lower_);
  }
  ~RocksCursor() override {
    if (skipped_ > 0 && dead_.on_skipped) dead_.on_skipped(skipped_);
    if (tombstones_ < EmptyRanges::kMinTombstones) return;
    const std::string& end = upper_.empty() || (valid() && !went_back_) ? from_ : upper_;
    dead_.removals.found(valid() && went_back_ ? from_ : lower_, end, tombstones_);
  }
  RocksCursor(const RocksCursor&) = delete;
  RocksCursor& operator=(const RocksCursor&) = delete;

  bool valid() const override { return it_->Valid(); }
  void next() override {
    DRUMLIN_CHECK(valid());
    const AccessScope scope(access_of(reach_));
    const uint64_t before = Waste::steps();
    Skips skips = skips_of_thread();
    ++skips.rows;  // RocksDB also counts the row that is left
    from_.assign(view(it_->key())).push_back('\0');
    it_->Next();
    if (const uint64_t steps = Waste::steps() - before; steps > 1) dead_.waste.add(steps - 1);
    go_on_forward(skips);
  }
  void seek(std::string_view key) override {
    const AccessScope scope(access_of(reach_));
    const Skips skips = skips_of_thread();
    from_ = std::max(key, std::string_view(lower_));
    const auto empty = dead_.ranges.around(from_, horizon_);
    it_->Seek(slice(empty ? empty->end : from_));
    go_on_forward(skips);
  }
  void seek_before(std::string_view limit) override {
    const AccessScope scope(access_of(reach_));
    const Skips skips = skips_of_thread();
    went_back_ = true;
    from_ = upper_.empty() ? limit : std::min(limit, std::string_view(upper_));
    step_before(from_);
    if (!has_stopped()) return count_skips(skips);
    for (std::string at = from_; has_stopped();) {
      // Without a known range, the key of the stop may still have a row.
      std::string stop = stopped_at();
      if (const auto range = dead_.ranges.around(stop, horizon_); range && range->begin < at) {
        step_before(at = range->begin);
      } else {
        stop.push_back('\0');
        DRUMLIN_CHECK_LT(stop, at);
        step_before(at = std::move(stop));
      }
    }
    count_skips(skips);
    if (!it_->status().ok()) return;
    found_empty({valid() ? std::string(key()) + '\0' : lower_, from_}, skips);
  }
  std::string_view key() const override {
    DRUMLIN_CHECK(valid());
    return view(it_->key());
  }
  std::string_view value() const override {
    DRUMLIN_CHECK(valid());
    return view(it_->value());
  }
  Status status() const override { return failure_->seen(it_->status()); }

 private:
  struct Skips {
    uint64_t rows = 0;
    uint64_t tombstones = 0;  // of these
  };
  static Skips skips_of_thread() {
    const rocksdb::PerfContext& counts = *rocksdb::get_perf_context();
    return {counts.internal_delete_skipped_count + counts.internal_key_skipped_count,
            counts.internal_delete_skipped_count};
  }
  void count_skips(Skips before) {
    const Skips now = skips_of_thread();
    skipped_ += std::max(now.rows, before.rows) - before.rows;
    tombstones_ += now.tombstones - before.tombstones;
  }
  // A block that is not in the cache has the same code.
  bool has_stopped() const {
    if (it_->Valid()) return false;
    const rocksdb::Status status = it_->status();
    return status.IsIncomplete() && status.ToString().contains("Too many internal keys");
  }
  // RocksDB seeks past the versions of a key after eight of them, so each stop is at another key.
  std::string stopped_at() const {
    std::string key;
    DRUMLIN_CHECK(it_->GetProperty("rocksdb.iterator.internal-key", &key).ok());
    return key;
  }
  void step_before(std::string_view limit) {
    const auto at_limit = [&] { return it_->Valid() && view(it_->key()) == limit; };
    if (!at_limit()) it_->SeekForPrev(slice(limit));
    if (at_limit()) it_->Prev();
  }
  // After a step that looks for the first row from `from_` on.
  void go_on_forward(Skips skips) {
    if (!has_stopped()) return count_skips(skips);
    for (std::string at = from_; has_stopped();) {
      std::string stop = stopped_at();
      DRUMLIN_CHECK_GT(stop, at);
      auto range = dead_.ranges.around(stop, horizon_);
      at = range ? std::move(range->end) : std::move(stop);
      it_->Seek(slice(at));
    }
    count_skips(skips);
    if (!it_->status().ok()) return;
    // A range without an end is not noted: requests always have one.
    found_empty({from_, valid() ? std::string(key()) : upper_}, skips);
  }
  void found_empty(const EmptyRanges::Range& range, Skips before) {
    if (range.end <= range.begin) return;
    const uint64_t tombstones = std::max(skips_of_thread().rows, before.rows) - before.rows;
    dead_.ranges.found_empty(range, tombstones, horizon_);
  }

  std::shared_ptr<Failure> failure_;
  DeadRows& dead_;
  const Reach reach_;
  const uint64_t horizon_;
  uint64_t skipped_ = 0;
  uint64_t tombstones_ = 0;
  bool went_back_ = false;
  std::string from_;  // where the last step began
  std::string lower_;
  std::string upper_;
  rocksdb::Slice lower_slice_;  // the iterator looks at these two
  rocksdb::Slice upper_slice_;
  std::unique_ptr<rocksdb::Iterator> it_;
};

Result<std::optional<std::string>> read(rocksdb::DB& db, Failure& failure, Reach reach,
                                        const rocksdb::Snapshot* snapshot, std::string_view key) {
  const AccessScope scope(access_of(reach));
  std::string value;
  const rocksdb::ReadOptions options = read_options(reach, snapshot);
  const rocksdb::Status s = db.Get(options, slice(key), &value);
  if (s.IsNotFound()) return std::optional<std::string>();
  if (!s.ok()) return failure.seen(s);
  // For a table that is not open, RocksDB answers a non-blocking read with an empty value, whether
  // or not the row exists (its pull request 12443). An iterator does not make that mistake.
  if (value.empty() && options.read_tier == rocksdb::kBlockCacheTier) {
    const std::unique_ptr<rocksdb::Iterator> row(db.NewIterator(options));
    row->Seek(slice(key));
    if (!row->Valid() || view(row->key()) != key)
      return Status(Code::kWouldBlock, "the table is not open");
    value = row->value().ToString();
  }
  return std::optional<std::string>(std::move(value));
}

class RocksView final : public View {
 public:
  RocksView(rocksdb::DB& db, std::shared_ptr<Failure> failure, DeadRows& dead, Reach reach)
      : db_(db),
        failure_(std::move(failure)),
        dead_(dead),
        reach_(reach),
        horizon_(dead.ranges.horizon()),
        snapshot_(db.GetSnapshot()) {}
  ~RocksView() override { db_.ReleaseSnapshot(snapshot_); }
  RocksView(const RocksView&) = delete;
  RocksView& operator=(const RocksView&) = delete;

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return read(db_, *failure_, reach_, snapshot_, key);
  }
  std::unique_ptr<Cursor> cursor(std::string_view lower, std::string_view upper) const override {
    return std::make_unique<RocksCursor>(db_, failure_, dead_, horizon_, reach_, snapshot_, lower,
                                         upper);
  }

 private:
  rocksdb::DB& db_;
  std::shared_ptr<Failure> failure_;
  DeadRows& dead_;
  Reach reach_;
  const uint64_t horizon_;  // before the snapshot
  const rocksdb::Snapshot* snapshot_;
};

class RocksKv final : public Kv, private Upkeep {
 public:
  RocksKv(std::unique_ptr<rocksdb::Env> guard, std::unique_ptr<rocksdb::DB> db,
          std::shared_ptr<Failure> failure, std::shared_ptr<OpenTables> tables, rocksdb::Env& env,
          const RocksOptions& options)
      : guard_(std::move(guard)),
        db_(std::move(db)),
        failure_(std::move(failure)),
        tables_(std::move(tables)),
        env_(env),
        path_(options.path),
        rows_(options.row_cache_bytes, options.cached_rows),
        pending_(options.write_buffer_bytes / kTablesPerWriteBuffer),
        dead_{Waste(db_->GetOptions().write_buffer_size), options.on_rows_skipped,
              RemovalCounts(options.min_compacted_tombstones)},
        space_(*db_, options) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return rows_.get(key, [this, &key]() -> Result<RowCache::Row> {
      if (auto row = pending_.find(key)) return std::move(*row);
      return read(*db_, *failure_, reach_of(Access::kNonBlocking), nullptr, key);
    });
  }
  std::unique_ptr<Cursor> cursor(std::string_view lower, std::string_view upper) const override {
    std::unique_ptr<Cursor> below;
    const auto tables = freeze([&] {
      below = std::make_unique<RocksCursor>(*db_, failure_, dead_, dead_.ranges.horizon(),
                                            reach_of(Access::kNonBlocking), nullptr, lower, upper);
    });
    return cursor_with(tables, std::move(below), lower, upper);
  }
  std::unique_ptr<View> snapshot(Access access) const override {
    std::unique_ptr<View> below;
    auto tables = freeze(
        [&] { below = std::make_unique<RocksView>(*db_, failure_, dead_, reach_of(access)); });
    return view_with(std::move(tables), std::move(below));
  }

  Status write(const Batch& batch, Access access) override {
    DRUMLIN_TRY(failure_->get());
    if (access == Access::kBlocking || !pending_.add(batch))
      DRUMLIN_TRY(write_through(batch, access, write_options(access)));
    wrote(batch);
    return {};
  }
  Status write_logged(const Batch& batch) override {
    DRUMLIN_TRY(write_through(batch, Access::kBlocking, rocksdb::WriteOptions()));
    wrote(batch);
    return {};
  }
  Status sync_log() override {
    DRUMLIN_TRY(failure_->get());
    return failure_->seen(db_->SyncWAL());
  }

  Status flush() override {
    const uint64_t written = space_.before_flush();
    DRUMLIN_TRY(write_back());
    rocksdb::FlushOptions options;
    options.wait = true;
    DRUMLIN_TRY(failure_->seen(db_->Flush(options)));
    dead_.waste.clear();
    space_.flushed(written);
    const FlagLock lock(noting_);  // an older note must not take the place of a newer one
    return failure_->seen(note_flushed(*db_, env_, path_));
  }
  bool durable() const override { return true; }
  std::string_view engine() const override { return "rocksdb"; }
  Upkeep& upkeep() override { return *this; }

 private:
  Room room_needed() const override { return space_.needed(); }
  bool untidy(bool tight) const override {
    tight_ = tight;
    if (tables_->has_work()) return true;
    if (tight) return space_.purge_due();
    return dead_.waste.worth_a_flush() || dead_.removals.due() || space_.has_chosen_tables();
  }
  Status tidy() override {
    if (tables_->has_work()) {
      tables_->open_some(*db_);
      return {};
    }
    const bool purges = tight_ && space_.purge_due();
    if (!purges && !space_.has_chosen_tables()) {
      if (dead_.removals.due()) space_.choose_tables(dead_.removals);
      // The tombstones may still be in the write buffers.
      return space_.has_chosen_tables() || dead_.waste.worth_a_flush() ? flush() : Status();
    }
    rocksdb::Status done = purges ? rocksdb::Status::OK() : space_.drop_tombstones();
    if (purges && !space_.purge_some(done))
      return {Code::kNoSpace, "no room for a compaction of RocksDB"};
    DRUMLIN_TRY(failure_->get());
    return failure_->seen(done);
  }
  void end_period() override {
    dead_.removals.end_period();
    tables_->try_again();
  }
  Status damage() const override { return failure_->damage(); }
  bool write_back_due() const override { return pending_.due() && failure_->get().ok(); }
  Status write_back() override {
    const FlagLock lock(writing_);
    return write_pending(Access::kBlocking);
  }

  Reach reach_of(Access access) const {
    if (access == Access::kBlocking) return Reach::kDisk;
    return tables_->are_all_open() ? Reach::kPageCache : Reach::kBlockCache;
  }
  void wrote(const Batch& batch) {
    rows_.written(batch);
    space_.wrote(batch);
    dead_.removals.wrote(batch);
  }
  // Called in writing_.
  Status write_pending(Access access) const {
    DRUMLIN_TRY(failure_->get());
    return pending_.write_all([&](const RowTable& table) -> Status {
      rocksdb::WriteBatch out(table.bytes());
      EmptyRanges::Write write(dead_.ranges);
      for (const auto& [key, value] : table.sorted()) {
        if (value) write.put(key);
        DRUMLIN_TRY(status_of(value ? out.Put(key, *value) : out.Delete(key)));
      }
      return failure_->seen(db_->Write(write_options(access), &out));
    });
  }
  Status write_through(const Batch& batch, Access access, const rocksdb::WriteOptions& options) {
    const FlagLock lock(writing_, access == Access::kBlocking);
    if (!lock.had()) return {Code::kWouldBlock, "another thread writes"};
    DRUMLIN_TRY(write_pending(access));
    rocksdb::WriteBatch out(batch.bytes() + 16 * batch.changes().size());
    std::string scratch;
    EmptyRanges::Write write(dead_.ranges);
    for (const auto& [key, value] : batch.changes()) {
      if (value) write.put(key);
      DRUMLIN_TRY(status_of(value ? out.Put(key, value->flat(scratch)) : out.Delete(key)));
    }
    return failure_->seen(db_->Write(options, &out));
  }
  // Frequent readers would seal many small tables, so they write those first.
  PendingRows::Tables freeze(const std::function<void()>& open_below) const {
    if (pending_.few()) {
      const FlagLock lock(writing_, /*may_wait=*/false);
      if (lock.had()) write_pending(Access::kNonBlocking).ignore();  // else the rows stay pending
    }
    return pending_.freeze(open_below);
  }

  std::unique_ptr<rocksdb::Env> guard_;
  std::unique_ptr<rocksdb::DB> db_;
  std::shared_ptr<Failure> failure_;
  const std::shared_ptr<OpenTables> tables_;
  rocksdb::Env& env_;
  const std::string path_;
  mutable RowCache rows_;
  mutable PendingRows pending_;
  mutable LockFlag writing_;  // to RocksDB
  LockFlag noting_;
  mutable DeadRows dead_;  // cursors add to it
  WorkingSpace space_;
  mutable std::atomic<bool> tight_ = false;  // at the last untidy()
};

// RocksDB's own log repeats its options at every start, and says nothing of errors that the calls
// do not return.
class NoLog final : public rocksdb::Logger {
 public:
  NoLog() : rocksdb::Logger(rocksdb::InfoLogLevel::FATAL_LEVEL) {}
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*args*/) override {}
};

rocksdb::Options db_options(const RocksOptions& in, rocksdb::Env* env) {
  rocksdb::Options out;
  out.env = env;
  out.create_if_missing = true;
  out.info_log = std::make_shared<NoLog>();
  out.avoid_flush_during_shutdown = true;    // a flush is asked for, or it is not needed
  out.avoid_unnecessary_blocking_io = true;  // cursors that end on the reactor delete no files
  out.write_buffer_size = in.write_buffer_bytes;
  out.max_write_buffer_number = 4;
  // Most rows are written next to the last one of their shard and class (shard/keys.h), so inserts
  // start there. A hint takes 250 bytes of the write buffer, too much for a small one. Do not use
  // DeleteRange(): Debian's RocksDB mixes its hints up with these.
  if (in.write_buffer_bytes >= 4u << 20) {
    out.memtable_insert_with_hint_prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(7));
  }
  // A read of a row that is not in a write buffer need not search it.
  out.memtable_whole_key_filtering = true;
  out.memtable_prefix_bloom_size_ratio = 0.02;
  out.max_background_jobs = 2;
  out.compression = rocksdb::kNoCompression;  // most bytes are bodies, and most of those compressed
  out.level_compaction_dynamic_level_bytes = true;
  out.max_bytes_for_level_base = 8 * in.write_buffer_bytes;
  out.target_file_size_base = in.table_bytes;
  out.max_open_files = static_cast<int>(in.max_open_files);
  WorkingSpace::limit(in, out);

  // Few threads, no timers of its own, nothing by chance: the simulator runs these very options.
  out.stats_dump_period_sec = 0;
  out.stats_persist_period_sec = 0;
  out.max_subcompactions = 1;
  out.max_file_opening_threads = 1;
  out.max_bgerror_resume_count = 0;
  out.allow_concurrent_memtable_write = false;
  out.enable_write_thread_adaptive_yield = false;
  out.skip_stats_update_on_db_open = true;
  out.table_cache_numshardbits = 0;

  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(in.cache_bytes, /*num_shard_bits=*/0,
                                           /*strict_capacity_limit=*/false,
                                           /*high_pri_pool_ratio=*/0.3);
  // Newer versions have other defaults, which neither older builds nor file_formats.h can read.
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  table.optimize_filters_for_memory = false;
  table.block_size = 8 * 1024;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.cache_index_and_filter_blocks = true;
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.prepopulate_block_cache =
      rocksdb::BlockBasedTableOptions::PrepopulateBlockCache::kFlushOnly;
  out.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return out;
}

Result<std::unique_ptr<Kv>> open(const RocksOptions& options) {
  rocksdb::Env* env = options.env != nullptr ? options.env : rocksdb::Env::Default();
  DRUMLIN_TRY(prepare_directory(*env, options.path));
  const auto failure = std::make_shared<Failure>(options.before_flush);
  const bool has_place = options.place.disk != nullptr;
  const auto tables = std::make_shared<OpenTables>(has_place ? options.max_open_files : 0);
  auto files = env->GetFileSystem();
  if (has_place) files = with_table_files(files, options.place, tables);
  auto guard = std::make_unique<GuardedEnv>(env, files, failure);
  rocksdb::Options settings = db_options(options, guard.get());
  settings.listeners = {failure};
  rocksdb::DB* db = nullptr;
  rocksdb::Status opened = rocksdb::DB::Open(settings, options.path, &db);
  if (opened.IsCorruption() && cut_torn_manifest(*env, options.path)) {
    opened = rocksdb::DB::Open(settings, options.path, &db);
  }
  // The directory is there: it is one of the files that another one names.
  if (opened.IsPathNotFound()) return Status(Code::kCorrupt, opened.ToString());
  DRUMLIN_TRY(status_of(opened));
  std::unique_ptr<rocksdb::DB> owned(db);
  // It has begun another MANIFEST.
  DRUMLIN_TRY(status_of(note_flushed(*db, *env, options.path)));
  return std::unique_ptr<Kv>(std::make_unique<RocksKv>(std::move(guard), std::move(owned), failure,
                                                       tables, *env, options));
}

}  // namespace

Result<std::unique_ptr<Kv>> open_rocksdb(const RocksOptions& options) {
  // Opening starts threads, which may throw; the other calls do not throw.
  Result<std::unique_ptr<Kv>> out = Status(Code::kIo, "not opened");
  try {
    out = open(options);
  } catch (const std::exception& e) {
    out = Status(Code::kIo, e.what());
  }
  if (!out.ok()) return out.status().with_context(options.path);
  return out;
}

}  // namespace drumlin::kv
