// For the commands that delete large bodies. Internal to the room.
#pragma once

#include <cstdint>

#include "shard/context.h"

namespace drumlin::shard {

// Called before the row of a large body is removed: if the body is coded, retires its fragments.
Status retire_if_coded(Context& c, uint64_t body);

}  // namespace drumlin::shard
