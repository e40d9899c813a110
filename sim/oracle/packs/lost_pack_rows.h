// Damage to a simulated disk mostly takes all rows of a small shard, or none. So this lets salvage
// reconcile a copy of a shard's rows once for each kind of row of packs, without that kind.
#pragma once

#include <cstdint>
#include <string>

#include "kv/api/kv.h"

namespace drumlin::sim {

// `rows`: of the shard, in generation 1. Returns an error message if salvage changes a member row
// or leaves inconsistent rows, and otherwise "".
std::string salvage_without_pack_rows(const kv::View& rows, uint32_t shard, uint64_t applied);

}  // namespace drumlin::sim
