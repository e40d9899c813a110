// Makes the rows of packs (shard/packs/types.h) consistent after an inexact merge. A pack's
// contents and its member rows say the same, so each is rebuilt from the other.
#pragma once

#include <cstdint>
#include <set>

#include "salvage/reconcile.h"

namespace drumlin::salvage {

// The large bodies that any row names as a pack.
Result<std::set<uint64_t>> named_packs(const ShardRows& rows);

// A body whose pack cannot be described counts as not packed, so its bytes are looked for in the
// logs and in former files. REQUIRES: each body has one owner.
Status reconcile_packs(ShardRows& rows, const DescribeBody& describe);

}  // namespace drumlin::salvage
