#include "node/storage.h"

#include <algorithm>

#include "shard/objects/cached_rows.h"

#include "bodies/file/file_values.h"
#include "bodies/keys/piece_key.h"
#include "bodies/separated/separated_kv.h"
#include "kv/memory/memory.h"
#include "kv/rocksdb/rocksdb.h"
#include "replica/disk/space.h"
#include "shard/large/types.h"

namespace drumlin::node {
namespace {

// Parts of the reserve.
constexpr uint64_t kPartForASegment = 4;  // whose values are copied before it is removed
constexpr uint64_t kPartForALogFile = 8;  // the newest cannot be removed
constexpr uint64_t kPartForAReplay = 8;   // after a crash, unflushed bodies are written again
constexpr uint64_t kPartForACompaction = 4;
constexpr uint64_t kPartForAWriteBuffer = 64;  // the first two levels hold about a dozen
constexpr uint64_t kPartSpare = 8;             // stays free while values are copied

constexpr uint64_t kMostCompacted = 1600 << 20;  // RocksDB's default
constexpr uint64_t kLeastFittedReserve = 16 << 20;

template <typename AnyDisk>
Result<uint64_t> reserve_on(AnyDisk& disk, const Config& config) {
  if (config.reserve_bytes != 0) return config.reserve_bytes;
  DRUMLIN_ASSIGN(const DiskSpace space, disk.space());
  return std::max(replica::default_reserve(space.total_bytes), kLeastFittedReserve);
}

// A smaller reserve can be set only together with a smaller write buffer. All sizes then stay as
// they were set.
bool is_fitted_to(uint64_t reserve) {
  return reserve >= kLeastFittedReserve;
}

Result<std::shared_ptr<bodies::SegmentValues>> open_segments(Runtime& runtime, BlockingDisk& disk,
                                                             observe::Metrics& metrics,
                                                             const Config& config, uint64_t boot) {
  bodies::Segments::Options files;
  files.boot = boot;
  files.directory = "segments";
  files.segment_bytes = config.segment_bytes;
  files.salt = runtime.random().stream("segments").next();
  DRUMLIN_ASSIGN(auto segments, bodies::Segments::open(disk, std::move(files)));
  bodies::SegmentValues::Options options;
  options.codec = *bodies::codec_named(config.compression);
  options.probes = runtime.probes();
  options.young_segments = 4;  // two may be growing: a segment, and a file of the log
  DRUMLIN_ASSIGN(const uint64_t reserve, reserve_on(disk, config));
  options.spare_bytes = std::min(reserve / kPartSpare, config.segment_bytes);
  return std::make_shared<bodies::SegmentValues>(std::move(segments), metrics, options);
}

Result<std::unique_ptr<bodies::FileValues>> open_files(Runtime& runtime, BlockingDisk& disk,
                                                       const Config& config) {
  bodies::FileValues::Options options;
  options.directory = "bodies";
  options.home = bodies::PieceHomes{config.chunk_bytes, config.chunk_bytes == Config().chunk_bytes,
                                    shard::body_name};
  options.twins = bodies::PieceHomes::twins;
  options.tidy_rows =
      runtime.buggify("file.early_tidying", options.tidy_rows, uint64_t{1}, uint64_t{16});
  options.probes = runtime.probes();
  return bodies::FileValues::open(disk, std::move(options));
}

bodies::SeparatedOptions separated_options(const Config& config, const Storage& storage) {
  bodies::SeparatedOptions apart;
  apart.engine = config.kv_engine == "file" ? "file" : "segment";
  apart.keys = bodies::PieceKey::is_piece;
  // Bodies of a few bytes get a file, too.
  if (config.kv_engine == "file") apart.least_bytes = 0;
  if (storage.quarantine->stores() == nullptr) return apart;
  apart.former_rows = [quarantine = storage.quarantine](std::string_view key) {
    const auto stores = quarantine->stores();
    const auto piece = bodies::PieceKey::decode(key);
    return stores && piece ? stores->rows_of(*piece) : std::vector<std::string>();
  };
  return apart;
}

// Blocks.
Result<Storage> open_on_disk(Runtime& runtime, observe::Metrics& metrics, const Config& config,
                             const Hooks& hooks, bool set_aside, uint64_t boot) {
  BlockingDisk& disk = runtime.disk().blocking();
  Storage out;
  DRUMLIN_TRY(open_values(runtime, disk, metrics, config, out, boot));
  DRUMLIN_ASSIGN(out.quarantine, salvage::Quarantine::open(disk, set_aside, out.values));
  kv::RocksOptions options;
  options.path = config.kv_path;
  options.place = {&disk, salvage::kStoreDirectory};
  options.table_bytes = runtime.buggify("kv.small_tables", options.table_bytes, uint64_t{8} << 10,
                                        uint64_t{32} << 10);
  options.cache_bytes = config.kv_cache_bytes;
  options.row_cache_bytes = config.kv_row_cache_bytes;
  options.cached_rows = shard::is_worth_caching;
  options.write_buffer_bytes = config.kv_write_buffer_bytes;
  options.max_open_files = config.kv_max_open_files;
  options.min_compacted_tombstones = runtime.buggify(
      "kv.early_compaction", options.min_compacted_tombstones, uint64_t{1}, uint64_t{200});
  observe::Counter& skipped = metrics.counter(
      "drumlin_store_rows_skipped_total",
      "Removed or overwritten rows that scans of the key-value store have stepped over");
  options.on_rows_skipped = [&skipped](uint64_t rows) {
    skipped.Increment(static_cast<double>(rows));
  };
  DRUMLIN_ASSIGN(const uint64_t reserve, reserve_on(disk, config));
  if (is_fitted_to(reserve))
    options.space.compaction_bytes = std::min(reserve / kPartForACompaction, kMostCompacted);
  options.space.free_bytes = [&disk] {
    const Result<DiskSpace> space = disk.space();
    return space.ok() ? space->free_bytes : UINT64_MAX;
  };
  if (out.values != nullptr)
    options.before_flush = [values = out.values] { return values->sync(); };
  DRUMLIN_ASSIGN(out.kv,
                 hooks.open_rocksdb ? hooks.open_rocksdb(options) : kv::open_rocksdb(options));
  if (out.values == nullptr) return out;
  out.values->protect_old_files(true);
  out.kv = bodies::separate_values(std::move(out.kv), out.values, separated_options(config, out));
  return out;
}

}  // namespace

Status fit_sizes_to_reserve(Runtime& runtime, Config& config) {
  DRUMLIN_ASSIGN(const uint64_t reserve, reserve_on(runtime.disk(), config));
  if (!is_fitted_to(reserve)) return {};
  const auto limit = [reserve](uint64_t& bytes, uint64_t part) {
    bytes = std::min(bytes, reserve / part);
  };
  limit(config.segment_bytes, kPartForASegment);
  limit(config.wal_segment_bytes, kPartForALogFile);
  limit(config.kv_flush_wal_bytes, kPartForAReplay);
  limit(config.kv_write_buffer_bytes, kPartForAWriteBuffer);
  // The usual amount would take half of a small system drive for good.
  limit(config.wal_retain_bytes, 1);
  return {};
}

Status open_values(Runtime& runtime, BlockingDisk& disk, observe::Metrics& metrics,
                   const Config& config, Storage& out, uint64_t boot) {
  if (config.kv_engine == "segment") {
    DRUMLIN_ASSIGN(out.segments, open_segments(runtime, disk, metrics, config, boot));
    out.values = out.segments;
  } else if (config.kv_engine == "file") {
    DRUMLIN_ASSIGN(out.values, open_files(runtime, disk, config));
  }
  return {};
}

Result<Storage> open_storage(Runtime& runtime, observe::Metrics& metrics, const Config& config,
                             const Hooks& hooks, bool set_aside, uint64_t boot) {
  if (config.kv_engine == "memory") return Storage{kv::make_memory(), nullptr, nullptr, nullptr};
  Result<Storage> opened = runtime.offload(
      [&] { return open_on_disk(runtime, metrics, config, hooks, set_aside, boot); });
  if (!opened.ok()) {
    return opened.status().with_context("key-value store in " + config.kv_path);
  }
  return opened;
}

}  // namespace drumlin::node
