// What the manual allows in any workload, given the faults that have struck so far. Internal to
// sim/workload.
#pragma once

#include <string_view>

#include "base/time.h"
#include "http/message.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

// For how long shards keep recorded changes, and the names of transactions.
inline constexpr Duration kChangesKept = 24h;
inline constexpr Duration kNamesKept = 15min;

// How far the time of a node may be from the true time, or from that of another node: the range of
// all clocks' errors so far, and the half second within which a clock counts as right
// (docs/OPERATING.md).
Duration clock_error(Cluster& cluster);

// Whether the clocks have jumped so far that a shard may have dropped what it keeps for this long.
bool clocks_may_have_skipped(Cluster& cluster, Duration time);
// Whether a node may have seen a large step or a long stop. It then refuses to issue a key or a
// token that would have expired already (docs/OPERATING.md, "When the time jumps").
bool time_may_be_in_doubt(Cluster& cluster);

// A 500 may only say that a write's outcome is unknown, unless a disk or a replica was damaged.
// Evaluates "damage".
void check_internal_error(Cluster& cluster, int status, const http::Headers& headers,
                          std::string_view body);

// A request that was sent to a calm cluster must not fail (Cluster::calm_since()). A status of 0 is
// no answer. Evaluates "refusal".
void check_served(Cluster& cluster, Instant asked, int status, std::string_view request,
                  std::string_view body);

}  // namespace drumlin::sim
