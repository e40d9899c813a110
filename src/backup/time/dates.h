// The dates of cuts, and the search for the two cuts between which a moment lies.
//
// A cut has the date that the clocks showed, so after a jump the dates are out of order, and do not
// say which of them are false. Two consecutive cuts enclose a moment only if no other cut is dated
// between them. That holds wherever the clocks were right, unless a false date falls there.
#pragma once

#include <cstdint>
#include "backup/files.h"
#include "shard/time/log_time.h"

namespace drumlin::backup {

// Dates that are out of order by up to this much come from clocks that differ, and not from a jump.
inline constexpr Duration kToleratedDisorder = shard::LogTime::kTolerated;

// Sets the dates of `next`, which follows a cut with these, and was taken at `taken`.
void set_date(Manifest& next, WallTime time_before, WallTime date_before, WallTime taken);

// The cut after which that moment lies. Reads all later manifests. Doubts that do not rule the
// result out go to `report`, which may be empty. Yields. kInvalidArgument: the backup does not
// cover the moment, or the clocks were wrong around it. kCorrupt. REQUIRES: there is a cut.
Result<uint64_t> cut_before(Medium& medium, const Cuts& cuts, WallTime at, WallTime now,
                            const Report& report);

// kInvalidArgument, with advice.
Status wrong_clocks_around(WallTime at);

}  // namespace drumlin::backup
