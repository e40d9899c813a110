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

// Looks for a version that is labelled with a tier, but has an unshared part that is not queued for
// that tier. Returns a description of it, or an empty string if all such parts are queued or moved.
std::string part_left_behind(const kv::View& view, const shard::Keys& keys);

}  // namespace drumlin::sim
