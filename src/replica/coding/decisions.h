// The decisions about fragments that delete, move or count them. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "drives/deletion.h"
#include "shard/coding/rows.h"

namespace drumlin::replica {

// Both take one verdict for each voter of the shard; kUndecided for those that are silent.
// What they say about the deletion of a fragment.
std::vector<drives::Testimony> testimonies_of(const std::vector<shard::Verdict>& votes);
// For a fragment that is not deleted: kNeeded, kStray or kUndecided.
shard::Verdict verdict_of_majority(const std::vector<shard::Verdict>& votes);

// The successor that a slot should have, if the planner wants it on the node `planned`. 0: none.
// With `renews` it moves although it is there already.
uint64_t successor_for(const shard::Slot& slot, uint64_t planned, bool renews);

struct SetHealth {
  uint64_t degraded = 0;    // bodies that lack a fragment, or have one on a node that is down
  uint64_t unreadable = 0;  // those of them with too few fragments
  bool operator==(const SetHealth&) const = default;
};
// `down`: the slots whose holders do not answer. `missing`: for each other slot, the bodies that
// its holder lacks.
SetHealth health_of(const shard::StripeSet& set, size_t down,
                    const std::vector<const std::set<uint64_t>*>& missing);

}  // namespace drumlin::replica
