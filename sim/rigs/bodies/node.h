// BodyNode: a body engine, set up as a node does it, over a SmallKv on a simulated machine. It can
// be killed in any way, and restarted from its disk.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "bodies/file/home.h"
#include "bodies/log/segment_values.h"
#include "observe/metrics.h"
#include "sim/rigs/bodies/small_kv.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

// The sizes are small, so that a few bodies reach them.
struct BodyOptions {
  std::string engine = "segment";  // "segment", "file" or "plain": all in the kv
  bodies::Codec codec = bodies::Codec::kNone;
  uint64_t segment_bytes = 4096;
  uint32_t most_open = 2;
  uint32_t waste_percent = 50;
  uint32_t least_bytes = 64;    // smaller values stay in the kv
  uint32_t chunk_bytes = 2048;  // of large bodies in files
  uint32_t tidy_rows = 4;
  uint64_t seed = 1;              // decides what a power cut takes
  uint32_t uncached_percent = 0;  // chance that some reads find nothing in the page cache
};

class BodyNode {
 public:
  // Points within a call of the store at which other commands may run.
  struct Hooks {
    std::function<Status(const IoCall&)> disk;  // an error becomes the result of the call
    std::function<void()> kv_snapshot;          // as SmallKv::Hooks
    std::function<void()> kv_got;
  };
  BodyNode(World& world, BodyOptions options, Hooks hooks);

  // Starts a process. Fails if the store does not open; the process then still runs, unless it
  // died.
  Status start();
  // Kills the process, if any, and closes the store. REQUIRES: no open views.
  void end(bool power);
  // Leaves the store as a release without summaries of segments does. REQUIRES: right after end().
  void drop_summaries() { durable_kv_.drop_from(bodies::Values::kOwnKeys); }

  bool lives() const { return machine_.running(); }
  Machine& machine() { return machine_; }
  kv::Kv& kv() { return *kv_; }
  SmallKv& below() { return *below_; }
  bodies::SegmentValues* segments() { return segments_.get(); }  // null for other engines
  const BodyOptions& options() const { return options_; }

  struct StoredFile {
    std::string path;
    uint64_t bytes = 0;
  };
  // The files of the engine, in order.
  std::vector<StoredFile> files() const;
  // The file layout of the engine "file".
  bodies::PieceHomes homes() const;

 private:
  Result<std::shared_ptr<bodies::Values>> open_values(BlockingDisk& disk);

  const BodyOptions options_;
  const Hooks hooks_;
  Machine& machine_;
  Rng rng_;
  DurableKv durable_kv_;
  std::unique_ptr<observe::Metrics> metrics_;
  std::shared_ptr<bodies::SegmentValues> segments_;
  SmallKv* below_ = nullptr;
  std::unique_ptr<kv::Kv> kv_;
};

}  // namespace drumlin::sim
