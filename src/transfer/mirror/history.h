// Decides what must be done so that a key in the target has the history that it has in the source.
// Pure functions. Copies need not have the ids and times of their originals, and the target can
// only append versions.
#pragma once

#include <string>
#include <vector>

#include "transfer/listing.h"

namespace drumlin::transfer {

// Identifies a version of the source among those of its key. Changes if the version is replaced.
std::string origin_of(const Version& version);

// All numbers are indexes into the two histories.
struct HistoryPlan {
  struct Pair {
    size_t source = 0;
    size_t target = 0;
  };
  std::vector<Pair> pairs;      // versions that the target has
  size_t copy_from = 0;         // this source version and all later ones are to be appended
  std::vector<size_t> stale;    // copies whose original no longer exists
  std::vector<size_t> foreign;  // target versions that are not copies
  bool gap = false;             // a version before copy_from is missing, and cannot be inserted
  bool hidden = false;          // a foreign version is newer than all copies
};

// origins[i]: origin_of() the version that target[i] was copied from, or empty if unknown. A
// version of unknown origin counts as a copy if it has the ETag and size of the next one of the
// source.
HistoryPlan plan_history(const History& source, const History& target,
                         const std::vector<std::string>& origins);

}  // namespace drumlin::transfer
