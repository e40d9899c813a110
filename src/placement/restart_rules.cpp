#include "placement/restart_rules.h"

#include <algorithm>

namespace drumlin::placement {

Result<std::optional<ShardRestart>> plan_restart_in(const Registry& registry, uint32_t shard,
                                                    const ShardViews& views,
                                                    const std::vector<NodeId>& hosts,
                                                    WallTime now) {
  DRUMLIN_ASSIGN(std::optional<ShardRestart> restart, plan_restart(shard, views, hosts, now));
  if (!restart) return restart;
  const Nodes& voters = registry.shards.at(shard).voters;
  const auto remains = [&](NodeId node) {
    return views.contains(node) && views.at(node).has_state;
  };
  // Before the registry names disks, an empty one may have stood in for a voter.
  restart->lossless =
      restart->lossless && registry.names_disks &&
      2 * static_cast<size_t>(std::ranges::count_if(voters, remains)) >= voters.size();
  return restart;
}

Nodes removed_voters(const Registry& registry, Nodes voters, const Nodes& outgoing) {
  voters.insert(outgoing.begin(), outgoing.end());
  std::erase_if(voters, [&](NodeId node) { return !registry.was_removed(node); });
  return voters;
}

const Nodes& possible_voters(const ShardRecord& record) {
  return record.moving ? record.holders : record.voters;
}

bool depends_on_absent(const ShardRecord& record, const Nodes& lost, const Nodes& absent) {
  const auto holds = [&](NodeId node) { return record.holders.contains(node); };
  if (std::ranges::none_of(absent, holds)) return false;
  const Nodes& voters = possible_voters(record);
  const auto lost_voters = static_cast<size_t>(
      std::ranges::count_if(lost, [&](NodeId node) { return voters.contains(node); }));
  // During a move any one of them may be needed.
  return record.moving ? lost_voters > 0 : 2 * lost_voters >= voters.size();
}

bool waits_for_retirement(const ShardRecord& record, const Nodes& lost, const Nodes& unsound) {
  const auto holds = [&](NodeId node) { return record.holders.contains(node); };
  return std::ranges::any_of(lost, holds) && std::ranges::any_of(unsound, holds);
}

}  // namespace drumlin::placement
