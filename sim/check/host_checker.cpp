#include "sim/check/host_checker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bit>
#include <ranges>
#include <set>
#include <utility>

#include "node/parts.h"
#include "sim/check/stored_bodies.h"

namespace drumlin::sim {
namespace {

constexpr Duration kHostsPoll = 20ms;

bool has_all_hosts(const placement::Registry& registry) {
  return registry.nodes.size() == 1 || std::ranges::none_of(registry.nodes, [](const auto& each) {
           return each.second.host.empty();
         });
}

}  // namespace

bool needs_another_host(const Cluster& cluster, const node::health::Condition& condition) {
  const placement::Registry& registry = cluster.registry();
  std::set<std::string> hosts;
  for (const NodeId id : registry.active())
    hosts.insert(cluster.config(static_cast<uint32_t>(id.value())).host);
  // Shard 0 may have kept more voters than the other shards have copies.
  const size_t voters = cluster.raft().members(GroupId(0)).voters.size();
  const size_t wanted = std::max(registry.copies(), std::min<size_t>(voters, registry.factor));
  if (hosts.contains("") || hosts.size() >= wanted) return false;
  // While a node leaves, the operator can still give up its drain.
  const bool all_stay = registry.active().size() == registry.nodes.size();
  return condition.next == "join a node on another host" &&
         (all_stay || condition.id == "host_shared");
}

HostChecker::HostChecker(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster) {
  cluster.add_condition([this](Cluster::Nodes /*set*/) { return unsettled(); });
  watch();
}

uint32_t HostChecker::host_of(uint64_t node) const {
  return plan_.setup_of(static_cast<uint32_t>(node)).host;
}

std::map<uint32_t, Cluster::Nodes> HostChecker::by_host(const raft::Nodes& nodes) const {
  std::map<uint32_t, Cluster::Nodes> out;
  for (const NodeId node : nodes)
    out[host_of(node.value())] |= 1U << (node.value() - 1);
  return out;
}

// The number of nodes beyond the first of each host.
size_t HostChecker::sharing_hosts(const raft::Nodes& nodes) const {
  return nodes.size() - by_host(nodes).size();
}

void HostChecker::watch() {
  if (!cluster_.is_observed()) return;
  world_.at(world_.now() + kHostsPoll, [this] { watch(); });
  const placement::Registry& registry = cluster_.registry();
  if (registry.shards.empty()) return;
  if (!has_seen_all_hosts_) factor_before_hosts_ = std::max(factor_before_hosts_, registry.factor);
  has_seen_all_hosts_ = has_seen_all_hosts_ || has_all_hosts(registry);
  // Founders name their hosts one by one, and until then a replica may move to a shared one.
  knows_hosts_ =
      knows_hosts_ || (has_all_hosts(registry) &&
                       std::ranges::none_of(registry.shards, &placement::ShardRecord::moving));
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard)
    check_voters(shard);
}

// No change of voters may put more of them on a shared host. But the planner may cancel a move
// without knowing that the voters have changed already.
void HostChecker::check_voters(uint32_t shard) {
  Seen& seen = seen_[shard];
  const placement::ShardRecord& record = cluster_.registry().shards.at(shard);
  if (!record.moving && record.voters == seen.voters) seen.before_move.clear();
  const raft::Nodes& voters = cluster_.raft().members(GroupId(shard)).voters;
  if (voters == seen.voters) return;
  cluster_.verdict().evaluated("hosts");
  // A shard that gets back a lost copy must share a host if the founders have too few.
  const bool regains_copy = voters.size() > seen.voters.size() &&
                            voters.size() <= cluster_.registry().copies() &&
                            by_host(voters).size() >= by_host(cluster_.registry().active()).size();
  if (knows_hosts_ && !seen.voters.empty() && !regains_copy &&
      sharing_hosts(voters) > sharing_hosts(seen.voters) && voters != seen.before_move) {
    cluster_.verdict().safety("hosts",
                              fmt::format("shard {} has got a further voter on one host: {}", shard,
                                          to_string(cluster_.raft().members(GroupId(shard)))));
  }
  seen.before_move = std::exchange(seen.voters, voters);
}

// Founders have their copies before their hosts are known, and keep that number. A host whose nodes
// have left may still count, because its replicas go to other nodes.
std::string HostChecker::wrong_copies() const {
  const placement::Registry& registry = cluster_.registry();
  raft::Nodes ever;
  for (uint32_t node = 1; node <= plan_.nodes; ++node)
    ever.emplace(node);
  const size_t founded = plan_.founders() == 2 ? 1 : std::min(3U, plan_.founders());
  // A restarted shard has one voter, and gets further ones only on other hosts.
  const bool may_have_fewer =
      plan_.has(FaultKind::kReplicas) || !cluster_.raft().restarts().empty();
  const size_t kept = may_have_fewer ? 1 : founded;
  const size_t min_copies =
      std::min<size_t>(registry.factor, std::max(by_host(registry.active()).size(), kept));
  const size_t max_copies =
      std::max<size_t>(by_host(ever).size(), std::min(factor_before_hosts_, plan_.founders()));
  if (registry.copies() >= min_copies && registry.copies() <= max_copies) return {};
  return fmt::format("the cluster counts on {} copies, not on {} to {}", registry.copies(),
                     min_copies, max_copies);
}

std::string HostChecker::crowded_slots(uint32_t shard) const {
  const auto bodies = ShardBodies::of(cluster_, shard);
  if (!bodies) return {};
  for (const shard::StripeSet& set : bodies->stripes.sets) {
    std::map<uint32_t, size_t> slots;
    for (const shard::Slot& slot : set.slots) {
      const uint32_t host = host_of(slot.holder.node);
      if (++slots[host] <= set.scheme.parity || set.scheme.data == 1) continue;
      const auto holder_of = [](const shard::Slot& each) { return each.holder.node; };
      return fmt::format("host {} has too many slots of shard {}: those of {} are on nodes {}",
                         host, shard, set.scheme.name(),
                         fmt::join(std::views::transform(set.slots, holder_of), ", "));
    }
  }
  return {};
}

std::string HostChecker::unsettled() const {
  const placement::Registry& registry = cluster_.registry();
  cluster_.verdict().evaluated("hosts");
  if (!has_all_hosts(registry)) return "a host is not recorded";
  if (std::string why = wrong_copies(); !why.empty()) return why;
  const raft::Nodes active = registry.active();
  const size_t hosts = by_host(active).size();
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const raft::Nodes members = cluster_.replicas_of(shard);
    // A drain waits while no other host can take its replicas.
    if (!std::ranges::includes(active, members)) continue;
    const size_t wanted = shard == 0 && hosts >= 5 && registry.factor > 1 ? 5 : registry.copies();
    // Shard 0 keeps five voters when it has too few hosts for them later. Founders may keep more
    // copies than there are hosts, but a lost one of these is not rebuilt.
    const bool has_enough =
        members.size() >= std::min(wanted, hosts) && (shard == 0 || members.size() <= wanted);
    if (!has_enough || by_host(members).size() < std::min(members.size(), hosts)) {
      return fmt::format("shard {} has {}, with {} copies and {} hosts", shard,
                         to_string(cluster_.raft().members(GroupId(shard))), wanted, hosts);
    }
    if (std::string why = crowded_slots(shard); !why.empty()) return why;
  }
  return {};
}

Cluster::Nodes HostChecker::expendable_host() const {
  const placement::Registry& registry = cluster_.registry();
  const auto hosts = by_host(registry.active());
  if (hosts.size() < 3 || registry.factor < 3 || registry.active().size() < registry.nodes.size())
    return 0;
  return std::next(hosts.begin(), static_cast<ptrdiff_t>(plan_.seed % hosts.size()))->second;
}

void HostChecker::check_clocks() {
  const raft::Nodes active = cluster_.registry().active();
  const auto hosts = by_host(active);
  if (hosts.size() < 3 || active.size() < cluster_.registry().nodes.size() ||
      plan_.has(FaultKind::kClock) || plan_.has_site_clients()) {
    return;
  }
  const auto size = [](const auto& host) { return std::popcount(host.second); };
  const Cluster::Nodes wrong = std::ranges::max_element(hosts, {}, size)->second;
  for (uint32_t node = 1; node <= plan_.nodes; ++node) {
    if (Cluster::holds(wrong, node)) cluster_.machine(node).set_clock(1min, 0);
  }
  world_.run_for(2s);
  for (uint32_t node = 1; node <= plan_.nodes; ++node) {
    const std::optional<WallTime> time = cluster_.goes_by(node);
    if (!time || !active.contains(NodeId(node)) || Cluster::holds(wrong, node)) continue;
    cluster_.verdict().evaluated("hosts");
    if (std::chrono::abs(*time - world_.true_time()) > 2s) {
      cluster_.verdict().safety("hosts",
                                fmt::format("node {} follows the wrong clock of one host", node));
    }
  }
}

}  // namespace drumlin::sim
