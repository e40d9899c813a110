// Creates, changes and removes remotes. Internal to the room.
#pragma once

#include "remote/context.h"
#include "remote/tiers/tier_reader.h"

namespace drumlin::remote {

// The caller is authorized. Yields.
Result<store::RemoteChange> change_remote(Context& c, const TierReader& reader,
                                          store::ChangeRemote request);

}  // namespace drumlin::remote
