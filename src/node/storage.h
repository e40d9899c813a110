// Storage: opens a node's kv, with the bodies where `storage.kv` says.
//
//   "memory"    all in memory
//   "rocksdb"   all in RocksDB
//   "segment"   metadata in RocksDB, bodies in segments
//   "file"      metadata in RocksDB, each body in a file of its own
#pragma once

#include <memory>

#include "bodies/log/segment_values.h"
#include "node/config/config.h"
#include "node/node.h"
#include "runtime/runtime.h"
#include "salvage/quarantine.h"

namespace drumlin::node {

struct Storage {
  std::unique_ptr<kv::Kv> kv;
  std::shared_ptr<bodies::Values> values;           // null if the kv has the bodies
  std::shared_ptr<bodies::SegmentValues> segments;  // the same, or null with another engine
  std::shared_ptr<salvage::Quarantine> quarantine;  // null if the kv is in memory
};

// Lowers the sizes of files and buffers on a disk with a small reserve, so that freeing space never
// needs more than the reserve holds. With 1 GiB the defaults stay. Yields.
Status fit_sizes_to_reserve(Runtime& runtime, Config& config);

// `set_aside`: the present store goes into the quarantine, and an empty one is made. The files of
// bodies are protected (completeness.h). `boot`: the counter of this start. Yields.
// kCorrupt, kUnsupported, kIo, ...
Result<Storage> open_storage(Runtime& runtime, observe::Metrics& metrics, const Config& config,
                             const Hooks& hooks, bool set_aside, uint64_t boot);

// Opens only `values` and `segments`, on any disk. Blocks.
Status open_values(Runtime& runtime, BlockingDisk& disk, observe::Metrics& metrics,
                   const Config& config, Storage& out, uint64_t boot = 0);

}  // namespace drumlin::node
