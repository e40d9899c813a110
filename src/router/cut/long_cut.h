// The long cut: a position in the log of every shard, such that the cluster was in that state at
// one moment, and no transaction was partly applied. It may pause writes for seconds, so backups
// use it only where the short cut (short_cut.h) cannot serve: with nodes or programs of earlier
// releases, and while buckets or users change all the time.
//
// All shards are asked for their positions twice. If no position has changed, they all held at any
// moment between the two rounds (the "double collect" of Afek et al., Atomic Snapshots of Shared
// Memory). No clock is involved. Under load two rounds never agree, so the leaders hold back new
// commands meanwhile (replica/write_pause.h); only committed transactions may finish.
#pragma once

#include <functional>
#include <vector>
#include "router/shard_client.h"
#include "shard/backups/types.h"

namespace drumlin::router {

// The positions, by shard. `between` runs between two rounds: what its last call has read belongs
// to the cut. Yields. kUnavailable.
Result<std::vector<shard::LogPosition>> take_cut(Runtime& runtime, ShardClient& shards,
                                                 const std::function<Status()>& between,
                                                 Instant deadline);

}  // namespace drumlin::router
