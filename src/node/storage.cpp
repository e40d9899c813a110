#include "node/storage.h"

#include "bodies/apart/apart_kv.h"
#include "bodies/file/file_values.h"
#include "bodies/keys/piece_key.h"
#include "kv/memory/memory.h"
#include "kv/rocksdb/rocksdb.h"
#include "shard/large.h"

namespace drumlin::node {
namespace {

// Runs in an offload job.
class Opening {
 public:
  Opening(Runtime& runtime, observe::Metrics& metrics, const Config& config, const Hooks& hooks,
          bool anew)
      : runtime_(runtime), metrics_(metrics), config_(config), hooks_(hooks), anew_(anew) {}

  Result<Storage> open() {
    Storage out;
    std::shared_ptr<bodies::Values> values;
    if (config_.kv_engine == "segment") {
      DRUMLIN_ASSIGN(out.segments, open_segments());
      values = out.segments;
    } else if (config_.kv_engine == "file") {
      DRUMLIN_ASSIGN(values, open_files());
    }
    DRUMLIN_ASSIGN(out.kv, open_rocksdb(values));
    if (values == nullptr) return out;
    bodies::ApartOptions apart;
    apart.engine = config_.kv_engine == "file" ? "file" : "segment";
    apart.keys = bodies::PieceKey::is_piece;
    // Bodies of a few bytes get a file, too.
    if (config_.kv_engine == "file") apart.least_bytes = 0;
    out.kv = bodies::keep_apart(std::move(out.kv), std::move(values), std::move(apart));
    return out;
  }

 private:
  Result<std::shared_ptr<bodies::SegmentValues>> open_segments() {
    bodies::Segments::Options files;
    files.directory = "segments";
    files.segment_bytes = config_.segment_bytes;
    files.salt = runtime_.random().stream("segments").next();
    files.discard = anew_;
    DRUMLIN_ASSIGN(auto segments,
                   bodies::Segments::open(runtime_.disk().blocking(), std::move(files)));
    bodies::SegmentValues::Options options;
    options.codec = *bodies::codec_named(config_.compression);
    options.probes = runtime_.probes();
    return std::make_shared<bodies::SegmentValues>(std::move(segments), metrics_, options);
  }
  Result<std::shared_ptr<bodies::Values>> open_files() {
    bodies::FileValues::Options options;
    options.directory = "bodies";
    options.home = bodies::PieceHomes{
        config_.chunk_bytes, config_.chunk_bytes == Config().chunk_bytes, shard::body_name};
    options.tidy_rows =
        runtime_.buggify("file.early_tidying", options.tidy_rows, uint64_t{1}, uint64_t{16});
    options.discard = anew_;
    options.probes = runtime_.probes();
    DRUMLIN_ASSIGN(auto files,
                   bodies::FileValues::open(runtime_.disk().blocking(), std::move(options)));
    return std::shared_ptr<bodies::Values>(std::move(files));
  }
  Result<std::unique_ptr<kv::Kv>> open_rocksdb(const std::shared_ptr<bodies::Values>& values) {
    kv::RocksOptions options;
    options.path = config_.kv_path;
    options.cache_bytes = config_.kv_cache_bytes;
    options.write_buffer_bytes = config_.kv_write_buffer_bytes;
    options.max_open_files = config_.kv_max_open_files;
    options.discard = anew_;
    if (values != nullptr) options.before_flush = [values] { return values->sync(); };
    return hooks_.open_rocksdb ? hooks_.open_rocksdb(options) : kv::open_rocksdb(options);
  }

  Runtime& runtime_;
  observe::Metrics& metrics_;
  const Config& config_;
  const Hooks& hooks_;
  const bool anew_;
};

}  // namespace

Result<Storage> open_storage(Runtime& runtime, observe::Metrics& metrics, const Config& config,
                             const Hooks& hooks, bool anew) {
  if (config.kv_engine == "memory") return Storage{kv::make_memory(), nullptr};
  Result<Storage> opened = Status(Code::kCancelled);
  runtime.offload([&] { opened = Opening(runtime, metrics, config, hooks, anew).open(); });
  if (!opened.ok()) {
    return opened.status().with_context("key-value store in " + config.kv_path);
  }
  return opened;
}

}  // namespace drumlin::node
