// What the rows of a shard say about the tiers. Rows that `rot` has damaged are skipped, since the
// next reader reports them.
#pragma once

#include <functional>
#include <string>

#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/tiers/types.h"

namespace drumlin::sim {

void each_relocation(const kv::View& view, const shard::Keys& keys,
                     const std::function<void(const shard::Relocation&)>& visit);

// Describes a part that is not to be moved, although its version belongs in a tier and shares it
// with no other. Empty: there is none.
std::string part_left_behind(const kv::View& view, const shard::Keys& keys);

}  // namespace drumlin::sim
