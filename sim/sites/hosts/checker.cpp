#include "sim/sites/hosts/checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "node/parts.h"
#include "shard/coding/rows.h"

namespace drumlin::sim {
namespace {

// The number of nodes beyond the first of each host.
size_t sharing_hosts(const std::string& layout, const raft::Nodes& nodes) {
  std::set<char> hosts;
  for (const NodeId node : nodes)
    hosts.insert(layout.at(node.value() - 1));
  return nodes.size() - hosts.size();
}

}  // namespace

std::map<char, std::vector<uint32_t>> HostChecker::hosts() const {
  std::map<char, std::vector<uint32_t>> out;
  for (uint32_t node = 1; node <= pair_.nodes(0); ++node)
    out[host_of(node)].push_back(node);
  return out;
}

void HostChecker::look() {
  for (uint32_t number = 1; number <= pair_.nodes(0); ++number) {
    node::Node* const node = pair_.serving({0, number});
    if (node == nullptr) continue;
    if (node->parts().registry->get().copies() >
        std::max<size_t>(hosts().size(), pair_.options().founders[0]))
      pair_.verdict().safety("hosts", "the cluster counts on more copies than it has hosts");
    for (const auto& [id, group] : node->parts().replicas->groups()) {
      const raft::Raft& core = group->core();
      Seen& seen = seen_[id.value()];
      const auto& records = node->parts().registry->get().shards;
      if (id.value() < records.size() && !records[id.value()].moving &&
          records[id.value()].voters == seen.voters)
        seen.before_move.clear();
      if (core.role() != raft::Role::kLeader || !core.committed_members() ||
          core.commit().value() <= seen.commit) {
        continue;
      }
      pair_.verdict().evaluated("hosts");
      const size_t sharing = sharing_hosts(pair_.options().hosts, core.members().voters);
      // The planner may cancel a move without knowing that the voters have changed already.
      if (sharing > seen.sharing && core.members().voters != seen.before_move) {
        pair_.verdict().safety(
            "hosts", fmt::format("shard {} has got a further voter on one host: {}", id.value(),
                                 to_string(core.members())));
      }
      seen.commit = core.commit().value();
      seen.sharing = sharing;
      if (core.members().voters != seen.voters)
        seen.before_move = std::exchange(seen.voters, core.members().voters);
    }
  }
}

std::string HostChecker::unsettled(node::Node& node) const {
  const placement::Registry& registry = node.parts().registry->get();
  if (registry.active().size() != pair_.nodes(0)) return "not all nodes are active";
  for (const auto& [id, record] : registry.nodes) {
    if (record.host.empty() && registry.nodes.size() > 1) return "a host is not recorded";
  }
  if (registry.backlog.moves > 0) return "the planner does not rest";
  const size_t hosts_now = hosts().size();
  // Founders have their copies before their hosts are known, and keep that number.
  const size_t copies =
      std::min<size_t>(3, std::max<size_t>(hosts_now, pair_.options().founders[0]));
  if (registry.copies() != copies)
    return fmt::format("it counts on {} copies, not on {}", registry.copies(), copies);
  for (const auto& [id, group] : node.parts().replicas->groups()) {
    const placement::ShardRecord& record = registry.shards.at(id.value());
    if (record.moving) return fmt::format("shard {} is moving", id.value());
    if (!record.holders.contains(node.parts().config.id)) continue;
    const raft::Membership& members = group->core().members();
    const size_t wanted = id.value() == 0 && hosts_now >= 5 ? 5 : copies;
    if (members.all().size() != wanted ||
        sharing_hosts(pair_.options().hosts, members.all()) > wanted - std::min(wanted, hosts_now))
      return fmt::format("shard {} has {}", id.value(), to_string(members));
  }
  return {};
}

std::string HostChecker::crowded_slots() {
  std::string why;
  pair_.each_replica({}, [&](const kv::View& view, const shard::Keys& keys) {
    const shard::Stripes stripes = shard::read_stripes(view, keys).value();
    for (const shard::StripeSet& set : stripes.sets) {
      std::map<char, size_t> slots;
      for (const shard::Slot& slot : set.slots) {
        if (++slots[host_of(slot.holder.node)] > set.scheme.parity && set.scheme.data > 1)
          why = fmt::format("host {} has too many slots of shard {}", host_of(slot.holder.node),
                            keys.shard());
      }
    }
  });
  return why;
}

std::string HostChecker::unsettled() {
  for (uint32_t number = 1; number <= pair_.nodes(0); ++number) {
    node::Node* const node = pair_.serving({0, number});
    const std::string why = node == nullptr ? "it does not run" : unsettled(*node);
    if (!why.empty()) return fmt::format("node {}: {}", number, why);
  }
  return crowded_slots();
}

}  // namespace drumlin::sim
