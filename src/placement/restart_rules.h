// What the registry adds to the replicas' own views when shards are restarted (restarts.h). Pure.
#pragma once

#include "placement/restarts.h"

namespace drumlin::placement {

// As plan_restart(), but lossless only if the registry agrees. The remaining logs know nothing of
// an earlier restart whose host has gone on alone, and is lost now.
Result<std::optional<ShardRestart>> plan_restart_in(const Registry& registry, uint32_t shard,
                                                    const ShardViews& views,
                                                    const std::vector<NodeId>& hosts, WallTime now);

// Those of a log's voters that have left the cluster. A log names such nodes again if it has lost
// the entries that removed them. An election that needs them never ends, so only a restart helps.
Nodes removed_voters(const Registry& registry, Nodes voters, const Nodes& outgoing);

// The nodes that any replica's log may name as voters: a leader changes the members only after the
// registry has the new target.
const Nodes& possible_voters(const ShardRecord& record);

// Whether only the `absent` nodes can tell if a shard without a leader needs the `lost` ones. The
// logs of the others cannot, because they may lack a change of the voters.
bool depends_on_absent(const ShardRecord& record, const Nodes& lost, const Nodes& absent);

// Whether a shard without a leader may elect none before the `lost` disks are retired, because a
// full election waits for them. `unsound`: the remaining nodes without a complete replica.
bool waits_for_retirement(const ShardRecord& record, const Nodes& lost, const Nodes& unsound);

}  // namespace drumlin::placement
