// Finds whole copies whose files were deleted from outside, before a client asks for them.
#pragma once

#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

// Compares each shard's files with its rows at intervals (check_interval.h), and passes the bodies
// that lack theirs to `repair`. Runs until `stop`, in a fiber of its own.
void find_missing_copies(Services& services, const Groups& groups, Repair& repair,
                         Cancellation& stop);

}  // namespace drumlin::replica
