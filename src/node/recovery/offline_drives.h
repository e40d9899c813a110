// The data drives of a stopped node, for commands that read its data directory.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "node/config/config.h"
#include "runtime/runtime.h"

namespace drumlin::node {

struct OfflineDrives {
  // Opens the drives of the settings and of the data directory's table. Yields.
  static Result<OfflineDrives> open(Runtime& runtime, const Config& config);

  std::vector<std::shared_ptr<Drive>> opened;
  std::vector<BlockingDisk*> disks;  // of `opened`
  // The paths of the table's drives that were not found: an empty mount point can be opened too.
  std::vector<std::string> missing;
};

}  // namespace drumlin::node
