// Damage to a simulated disk mostly takes all rows of a small shard, or none. So this lets salvage
// reconcile a copy of a shard's rows once for each kind of row of packs, without that kind.
#pragma once

#include <cstdint>
#include <string>

#include "kv/api/kv.h"

namespace drumlin::sim {

// `rows`: of the shard, in generation 1. Returns the first way in which a packed body does not keep
// its place, or in which the rows contradict each other; "" if there is none.
std::string salvage_without_pack_rows(const kv::View& rows, uint32_t shard, uint64_t applied);

}  // namespace drumlin::sim
