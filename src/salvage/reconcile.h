// Makes the rows of an inexact merge consistent, as check_rows.h requires, and reports the
// losses. Derived rows are recomputed: counts, expiries, index entries and descriptions of large
// bodies.
#pragma once

#include <functional>
#include <optional>

#include "salvage/merge.h"
#include "salvage/report.h"
#include "shard/large/types.h"

namespace drumlin::salvage {

// Describes a large body from its chunks. `size`: as clients see it. Nothing: chunks are missing.
// With kUnknownSize, only a body with a file of its own is found.
inline constexpr uint64_t kUnknownSize = UINT64_MAX;
using DescribeBody =
    std::function<std::optional<shard::LargeBody>(uint64_t number, uint64_t size, bool sealed)>;

// Removes objects whose large bodies cannot be described, and adds them to `losses`.
Status reconcile(Merged& merged, const DescribeBody& describe, Losses& losses);

}  // namespace drumlin::salvage
