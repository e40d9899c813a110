// Wal::State: the queue, files and positions of a log. Its callers share it with its writer fiber,
// which may outlive the Wal. Internal to the room.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "wal/files.h"
#include "wal/format.h"
#include "wal/index.h"
#include "wal/wal.h"

namespace drumlin::wal {

struct Wal::State {
  // A file that was lent is not reused, and syncs of a new file are slower. That pays for one large
  // entry, and equally for several smaller ones that share a sync.
  static constexpr uint64_t kPartOfLentEntry = 16;  // of Options::lend_bytes, as is the next
  static constexpr uint64_t kPartOfLentBatch = 4;
  static constexpr uint64_t kRecentPart = 4;  // of a file: so much of the log counts as recent

  // One append(): its records are the next `records` of the queue.
  struct Call {
    size_t records = 0;
    size_t bytes = 0;
    Source source = Source::kOwn;
  };
  // A stretch of one batch to read, or one record that is still in memory.
  struct Piece {
    std::optional<Record> queued;
    uint32_t batch = 0;
    uint32_t offset = 0;
    uint32_t length = 0;
    LogIndex first;
    size_t records = 0;
  };

  State(Runtime& node_runtime, observe::Observer node_observer, Options wal_options)
      : runtime(node_runtime),
        observer(node_observer),
        options(std::move(wal_options)),
        files(runtime, options.directory, options.spare_files),
        work(runtime.scheduler(), runtime.clock()),
        progress(runtime.scheduler(), runtime.clock()),
        room(runtime.scheduler(), runtime.clock()),
        batches_total(observer.metrics.counter("drumlin_wal_batches_total", "Batches written")),
        records_total(
            observer.metrics.counter("drumlin_wal_records_total", "Records in these batches")),
        bytes_total(
            observer.metrics.counter("drumlin_wal_bytes_total", "Bytes of batches written")),
        retained(observer.metrics.gauge("drumlin_wal_retained_bytes",
                                        "Bytes of batches in the files that there are")),
        sync_seconds(observer.metrics.latency("drumlin_wal_sync_seconds",
                                              "Syncs of the log, with what each has written")) {}

  void run();
  void rest();
  void gather();
  void sync();
  bool sync_is_due() const;
  Status wait_synced(Lsn lsn);
  std::vector<const Record*> take();
  void write(const std::vector<const Record*>& records);
  Status write_at_end(const BatchPlan& plan, Lsn lsn, bool then_sync);
  void put(const BatchPlan& plan, Lsn lsn);
  void grow(uint64_t end);
  Status leave_linked_tail();
  bool rotate(Lsn first, bool only_with_room = false);
  template <typename Attempt>
  auto until_it_fits(const Attempt& attempt) -> decltype(attempt());
  void weigh(const Record& record, uint64_t batch_bytes);
  bool is_worth_lending(uint64_t bytes) const {
    return options.lend_bytes != 0 && bytes >= options.lend_bytes / kPartOfLentEntry;
  }
  bool lends() const {
    // The first few entries after a start say nothing about the rest of the file.
    const uint64_t judged = std::max(recent_bytes, options.segment_bytes / kRecentPart / 4);
    return recent_large != 0 && recent_large * 100 >= judged * options.lend_percent;
  }
  bool gives_up() const { return closing || abandoned; }
  Duration marker_pause() {
    return runtime.buggify("wal.early_marker", options.idle_marker, 1ms, 50ms);
  }
  void must(const Status& status, const char* what) {
    if (status.ok()) return;
    runtime.halt("wal: " + std::string(what) + " " + files.last().path + ": " + status.to_string());
  }
  std::vector<Piece> plan(GroupId group, LogIndex first, LogIndex last, size_t max_bytes) const;
  Status read_piece(GroupId group, const Piece& piece, std::vector<Record>& into);

  Runtime& runtime;
  observe::Observer observer;
  Options options;
  bool grows = true;
  Files files;
  Index index;
  WaitQueue work;      // the writer waits here
  WaitQueue progress;  // wait_durable() and close() wait here
  WaitQueue room;      // the writer waits here while the disk is full
  observe::Counter& batches_total;
  observe::Counter& records_total;
  observe::Counter& bytes_total;
  observe::Gauge& retained;
  observe::Histogram& sync_seconds;
  std::function<void(Lsn)> on_durable;

  EncodedBatch encoded;        // the last one; its memory serves the next
  std::unique_ptr<File> tail;  // the last file
  uint64_t tail_bytes = 0;
  uint64_t tail_size = 0;  // of the file, at most; zeros from tail_bytes on, but for:
  uint64_t tail_old = 0;   // in a file that was a spare old bytes follow the log up to here
  Lsn found_last;          // by open()
  uint32_t first_own = 0;  // position of the first file in which open() found nothing
  Lsn last;                // given out
  Lsn durable;
  Lsn synced;                       // as durable, but under policies that do not wait for it
  Lsn sync_before_counting;         // batches up to this record are synced under every policy
  Lsn must_sync;                    // somebody waits for it
  Instant unsynced_since = kNever;  // the first write after the last sync
  Duration last_sync{};             // how long the last batch took; 0 if it was not synced
  size_t last_calls = 0;            // of the last batch
  Lsn base{1};                      // before it there may be no files any more
  bool reclaiming = false;
  bool rotation_wanted = false;
  std::optional<Instant> writing_since;
  bool uncovered = false;      // nothing in the log states yet that its last records are durable
  uint64_t written_bytes = 0;  // of batches, over the life of the log
  uint64_t recent_bytes = 0;   // of records; older ones count less
  uint64_t recent_large = 0;   // the part of these in records that may be lent

  std::deque<Record> queue;  // not yet written and synced; the last one has LSN `last`
  std::deque<Call> calls;
  // Bytes of those, by who brought them.
  std::array<size_t, 2> queued_by = {};
  size_t& queued_of(Source source) { return queued_by[static_cast<size_t>(source)]; }
  bool closing = false;
  bool abandoned = false;  // the Wal object is gone
  bool done = false;       // the writer has ended
  bool running = false;    // the writer has begun
  bool full = false;       // a write has found no room, and none has fitted since
};

}  // namespace drumlin::wal
