// Tells files that this process cannot open from files that are damaged or lost. Salvage must not
// record a loss because of the former.
#pragma once

#include "base/status.h"
#include "runtime/disk.h"

namespace drumlin::salvage {

// `status` with its remedy, if it says that permissions or descriptors are lacking. Otherwise OK:
// all other errors count as damage.
Status obstacle_in(const Status& status);

// The first obstacle among the files that salvage may read from a data directory or a data drive.
// Changes nothing. Blocks.
Status check_access(BlockingDisk& disk);

}  // namespace drumlin::salvage
