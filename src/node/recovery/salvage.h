// Salvage: builds a new key-value store for a stopped node, from all data of its shards that is
// left in its own data directory and in those of other stopped nodes (salvage/restorer.h). Nothing
// is deleted: the current store is quarantined. Salvage can be interrupted and repeated.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/config/config.h"
#include "node/node.h"
#include "runtime/sync.h"
#include "salvage/report.h"

namespace drumlin::node {

struct SalvageOptions {
  struct Other {
    std::string name;  // for messages
    BlockingDisk* disk = nullptr;
  };
  std::vector<Other> others;  // data directories of other nodes; they are only read
  bool dry_run = false;
  bool accept_loss = false;  // see salvage::ShardReport::written
  // Called with a description of each step. May be empty.
  std::function<void(const std::string& step)> progress;
  // Called in an offload job before a state with losses is written. Simulation only.
  std::function<void(const salvage::ShardReport& report)> on_loss;
};

struct Salvaged {
  std::vector<salvage::ShardReport> shards;  // of this node
  // A file in the data directory that lists the losses of this run and of earlier ones. Empty:
  // there were none.
  std::string losses_file;
  // Where the data drives that were not found have last been. Bodies on them are reported as not
  // restored, but keep their rows.
  std::vector<std::string> missing_drives;
};

// Yields. kNotFound, kFailedPrecondition: a directory
// is not that of a node of this cluster. kCancelled. Errors of the disks.
Result<Salvaged> salvage_node(Runtime& runtime, observe::Observer observer, const Config& config,
                              const Hooks& hooks, const SalvageOptions& options,
                              Cancellation& stop);

// Deletes the quarantine of a stopped node, and returns whether there was one. Yields.
Result<bool> discard_quarantine(Runtime& runtime);

}  // namespace drumlin::node
