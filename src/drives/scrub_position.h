// ScrubPosition: how far a scrub has come, kept in a small file, so that it resumes after a
// restart. Losing the file only costs time, so it is not synced. Calls block.
#pragma once

#include <string>
#include <string_view>

#include "base/time.h"
#include "runtime/disk.h"

namespace drumlin::drives {

// In the data directory, for the rows of the kv; and on each drive, for its body files.
inline constexpr std::string_view kScrubOfRows = "scrub-rows";
inline constexpr std::string_view kScrubOfFiles = "scrub-files";

struct ScrubPosition {
  WallTime finished{};  // the last complete scrub; the epoch: there was none
  std::string next;     // the key at which the current scrub resumes; empty: none is running

  // The default if the file is missing or damaged.
  static ScrubPosition read(BlockingDisk& disk, std::string_view name);
  Status write(BlockingDisk& disk, std::string_view name) const;
};

}  // namespace drumlin::drives
