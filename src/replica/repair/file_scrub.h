// The part of a scrub (scrub.h) that reads the body files. All drives are read at once, each at the
// full rate, and each keeps its own position.
#pragma once

#include <cstdint>
#include <functional>

#include "drives/body_file.h"
#include "replica/services.h"

namespace drumlin::replica {

struct FileScrub {
  bool resumes = false;               // at the positions on the drives; else at the first file
  std::function<bool()> interrupted;  // asked after each chunk
  std::function<void(uint64_t bytes)> read;
  // kCorrupt: it is damaged, as is a directory that cannot be listed. Other errors: not read.
  std::function<void(const drives::FileId& id, const Status& read)> file_done;

  // Returns whether all files were read. Damage is reported by Services::files. Yields.
  bool run(Services& services, uint32_t shards, Cancellation& stop) const;
};

}  // namespace drumlin::replica
