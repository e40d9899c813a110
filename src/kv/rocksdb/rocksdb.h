// The engine on disk: RocksDB, one column family, its own log switched off but for write_logged().
//
// What survives a crash is a prefix of the writes, at least up to the last flush that returned OK;
// and beyond it what was logged, which may so come back although it was removed later. RocksDB also
// flushes by itself, when a write buffer is full. The applied index of every shard is in the same
// batches, so the write-ahead log knows where to go on: the kv may be behind it, but must never be
// ahead. A kv flush that makes an entry durable which the log then loses would do that. It cannot
// happen now: the log syncs under every batch (policy `always`), and apply takes only entries that
// are durable in the local log, so whatever a flush finds in the buffers is in the log for good. A
// policy that acknowledges before it syncs must sync the log first, on RocksDB's own flushes too
// (EventListener::OnFlushBegin).
//
// kNonBlocking reads look at write buffers and caches (table_files.h).
//
// kNonBlocking writes go into the pending rows (pending_rows.h) or the write buffer, or nowhere
// while RocksDB wants writers to wait. Index and filter blocks are in the cache as well, so memory
// is both caches and 4.25 * write_buffer_bytes, and more only by what a batch exceeds its buffer.
// What RocksDB flushes stays in the cache: what could be read at once, still can.
//
// After a failed flush or compaction every write and flush fails with the same error until the
// store is opened again; reads go on.
//
// Threads: everything may be called from the reactor and from jobs at the same time; a cursor or a
// snapshot by one at a time. Snapshots and cursors must be gone before their Kv. RocksDB has two
// threads of its own for flushes and compactions, and its process one for timers.
//
// The directory holds RocksDB's files, the file `drumlin-kv`, which names us and the version of the
// format (twice: one flipped bit must not make it another's), and `drumlin-flushed` (manifest.h). A
// directory with anything in it but without the first is refused, not written to.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "kv/api/kv.h"

namespace rocksdb {
class Env;
}

namespace drumlin {
class BlockingDisk;
}

namespace drumlin::kv {

// Subdirectories whose names begin with this hold earlier stores that were damaged. They are ignored.
inline constexpr std::string_view kDamagedStorePrefix = "damaged";

struct RocksOptions {
  std::string path;  // made if it does not exist; its parent must
  // The same directory as the runtime knows it. With it, kNonBlocking reads use the page cache too,
  // once tidy() has opened all tables (open_tables.h).
  struct Place {
    BlockingDisk* disk = nullptr;  // must outlive the store
    std::string directory;
  };
  Place place;
  uint64_t cache_bytes = 64u << 20;
  uint64_t write_buffer_bytes = 8u << 20;
  // See row_cache.h, which also says how these rows must be used.
  uint64_t row_cache_bytes = 32u << 20;
  std::function<bool(std::string_view key)> cached_rows;
  uint64_t table_bytes = 64u << 20;  // at which a compaction begins the next table
  uint32_t max_open_files = 1024;
  rocksdb::Env* env =
      nullptr;  // RocksDB's operating system, for simulation and tests; null: the real one
  // What a flush makes durable may rest on something else: this is called before RocksDB writes a
  // table of what was written so far, on the thread that does. If it fails nothing is written, and
  // every later flush fails, too.
  std::function<Status()> before_flush;
  // Told by each cursor, on its thread, how many removed or overwritten rows it has stepped over.
  std::function<void(uint64_t rows)> on_rows_skipped;
  uint64_t min_compacted_tombstones = 8192;  // see removal_counts.h
  // See working_space.h.
  struct Space {
    uint64_t compaction_bytes = 0;         // the most that one may write. 0: space is not managed
    std::function<uint64_t()> free_bytes;  // of the disk. Blocks
  };
  Space space;
};

// Opens or makes the store. Blocks: only in an offload job. Every error names the path:
// kFailedPrecondition if something else is in the directory, kUnsupported for another format
// version, kCorrupt, kNoSpace, and kIo for the rest (no such parent, no permission, in use by
// another process).
Result<std::unique_ptr<Kv>> open_rocksdb(const RocksOptions& options);

}  // namespace drumlin::kv
