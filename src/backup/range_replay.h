// Replays the pages of a partition one range of keys at a time, so that memory does not grow with
// the partition. Internal to the room.
//
// The first pass reads all pages, and notes the keys that each spans. The pages of a scan ascend,
// so later passes need few of them. Pages of changes have any keys, and are read in every pass.
// Where those are many, the ranges grow, so that all passes together read the partition's pages
// about 16 times at most.
#pragma once

#include <functional>
#include <vector>

#include "backup/files.h"

namespace drumlin::backup {

struct RangeReplay {
  size_t pages = 0;
  std::function<Result<Page>(size_t number)> read;
  size_t min_versions = 0;  // of a range, except the last. The versions of a key are never divided

  // Calls `visit` with what Replay::take() has of each range, in ascending order. Stops at the
  // first error.
  using Visit = std::function<Status(std::vector<SavedVersion>)>;
  Status run(const Visit& visit) const;
};

}  // namespace drumlin::backup
