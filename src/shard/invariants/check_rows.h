// Verifies the invariants that relate several rows (shard.h), by reading every object:
//
//   - each large body (large/types.h) belongs to exactly one object, part or pack, and exists
//   - the rows of packs agree with each other and with the objects (packs/types.h)
//   - each list of parts belongs to an object
//   - buckets have as many objects and bytes as their rows say (buckets/usage.h)
#pragma once

#include <string>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"

namespace drumlin::shard {

// Returns the first violation, or an empty string. Blocks for the disk. kCorrupt, kIo.
Result<std::string> check_rows(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
