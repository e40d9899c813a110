#include "membership/survey.h"

#include <algorithm>
#include <set>

namespace drumlin::membership {

std::vector<std::pair<NodeId, const NodeReport::Shard*>> Survey::leaders(size_t shards) const {
  std::vector<std::pair<NodeId, const NodeReport::Shard*>> out(shards);
  for (const auto& [node, report] : nodes) {
    for (const NodeReport::Shard& shard : report.led) {
      if (shard.number >= shards) continue;
      auto& known = out[shard.number];
      if (known.second == nullptr || known.second->term < shard.term) known = {node, &shard};
    }
  }
  return out;
}

placement::Load Survey::load(size_t shards) const {
  placement::Load out;
  out.mixed_releases = mixed_releases;
  for (const auto& [node, report] : nodes) {
    out.nodes[node] = {true, report.full, report.capacity, report.free};
    out.busy = out.busy || report.busy;
  }
  for (const auto& [node, shard] : leaders(shards))
    out.shards.push_back(shard == nullptr ? placement::ShardLoad()
                                          : nodes.at(node).load_of(*shard));
  return out;
}

replica::CodingReport Survey::coding() const {
  replica::CodingReport out;
  for (const auto& [node, report] : nodes)
    out.add(report.coding);
  return out;
}

size_t Survey::certain_hosts(const placement::Registry& registry) const {
  std::set<std::string> named;
  size_t alone = 0;
  size_t unknown = 0;
  for (const NodeId id : registry.active()) {
    const auto report = nodes.find(id);
    const bool answered = report != nodes.end();
    // An earlier release does not report its host.
    const std::string& host =
        answered && !report->second.host.empty() ? report->second.host : registry.nodes.at(id).host;
    if (host.empty()) {
      ++(answered ? alone : unknown);
    } else {
      named.insert(host);
    }
  }
  return named.size() + alone + (named.empty() ? unknown : 0);
}

placement::Holdings Survey::holdings(const placement::Registry& registry) const {
  placement::Holdings out;
  for (const auto& [id, report] : nodes) {
    for (const NodeReport::Shard& shard : report.led) {
      for (const NodeId member : shard.members.all())
        ++out.nodes[member].replicas;
    }
  }
  const replica::CodingReport fragments = coding();
  for (const auto& [id, slots] : fragments.slots)
    out.nodes[id].slots = slots;
  out.lost_bodies = fragments.unreadable_bodies;
  // A leader that has not counted may have given any node a slot.
  if (registry.coding.changes != 0 && fragments.shards < registry.shards.size())
    out.uncounted_shards = registry.shards.size() - fragments.shards;
  for (const auto& [id, report] : nodes) {
    placement::Holdings::Node& node = out.nodes[id];
    node = {true, std::max<size_t>(node.replicas, report.replicas), node.slots, report.stray_shards,
            report.unusable_drives};
    // A follower may lack bodies only for want of space; a leader would have handed over then.
    out.lost_bodies += report.lost_bodies + (report.led.empty() ? 0 : report.awaited_bodies);
  }
  for (const auto& [leader, shard] : leaders(registry.shards.size())) {
    if (shard == nullptr || nodes.at(leader).looks_for_bodies) ++out.unchecked_shards;
  }
  return out;
}

}  // namespace drumlin::membership
