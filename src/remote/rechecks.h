// When to ask a destination again after requests that it has not answered. Pure.
//
// Such a request may arrive after later ones, and put an older version on top. Nothing can prevent
// that at an arbitrary S3 server, but the server accepts a signature for only 15 minutes.
#pragma once

#include <vector>

#include "shard/consumers/types.h"

namespace drumlin::remote {

// Each lease writes them again.
inline constexpr size_t kMaxRechecks = 6;
inline constexpr size_t kMaxSentBytes = 4096;  // of one

// Afterwards one of the rechecks covers `wanted`, and is not due earlier. If `wanted.sent` has
// changes and they fit, its range and `all_keys` are left out. A new recheck is `slack` later than
// it must be, so that further failures can join it without postponing it.
void add_recheck(std::vector<shard::Recheck>& rechecks, const shard::Recheck& wanted,
                 Duration slack);

}  // namespace drumlin::remote
