// Outcomes: what the writes that carry a client's own id were told, so that a retry gets its first
// answer and is not applied again. Sessions do that for a node's attempts; this does it for a
// client's, over any node and any restart. They are rows, and take no memory.
//
// All functions block for the disk, unless the view refuses to. kCorrupt, kIo, kWouldBlock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/status.h"
#include "base/time.h"
#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/overlay.h"
#include "shard/types.h"

namespace drumlin::shard {

// All replicas must use the same values. The limit of bytes is for a shard, and has room for about
// a million usual replies. Without it, a client could fill the disk regardless of its quota.
inline constexpr Duration kOutcomeLifetime = 15min;
inline constexpr uint64_t kMaxOutcomeBytes = 256U << 20U;

// The reply to an earlier try of the request, unless it is too old.
Result<std::optional<std::string>> find_outcome(const kv::View& view, const Keys& keys,
                                                RequestDigest request, WallTime now);
// `index`: of the entry. REQUIRES: the request has an id, and find_outcome() has not found it.
Status record_outcome(Overlay& rows, const Keys& keys, RequestDigest request, uint64_t index,
                      WallTime now, std::string reply);
// Removes some outcomes that are too old, and the oldest ones beyond `max_bytes`. Call it for each
// entry; it acts only at every 16th index, so that other writes seldom pay for it.
Status purge_outcomes(Overlay& rows, const Keys& keys, uint64_t index, WallTime now,
                      uint64_t max_bytes = kMaxOutcomeBytes);

}  // namespace drumlin::shard
