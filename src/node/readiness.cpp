#include "node/readiness.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "node/parts.h"

namespace drumlin::node {
namespace {

std::set<uint64_t> unreachable_nodes(const Node::Parts& parts) {
  std::set<uint64_t> away;
  for (const rpc::Peer* const peer : parts.peers.all()) {
    if (!peer->connected(rpc::Lane::kControl)) away.insert(peer->node().value());
  }
  return away;
}

// Whether only shards are down that have lost their majority, and this node is on the larger side
// of the cluster. Then no other node serves more, and a load balancer must keep this one.
bool only_others_are_missing(const Node::Parts& parts) {
  const std::set<uint64_t> away = unreachable_nodes(parts);
  if (2 * away.size() > parts.config.members.size()) return false;
  bool serves = false;
  for (const replica::ShardStatus& shard : parts.replicas->status()) {
    const auto& voters = parts.registry->table().replicas[shard.shard];
    const auto present =
        std::ranges::count_if(voters, [&](NodeId node) { return !away.contains(node.value()); });
    if (shard.down && static_cast<size_t>(present) >= raft::majority_of(voters.size()))
      return false;
    serves = serves || !shard.down;
  }
  return serves;
}

}  // namespace

std::string why_shards_are_down(const Node::Parts& parts) {
  const std::set<uint64_t> away = unreachable_nodes(parts);
  size_t shards = 0;
  size_t down = 0;
  bool lost = false;
  bool one_is_enough = true;
  std::set<uint64_t> needed;
  for (const replica::ShardStatus& shard : parts.replicas->status()) {
    ++shards;
    if (!shard.down) continue;
    ++down;
    lost = lost || !shard.loss.empty();
    const auto& voters = parts.registry->table().replicas[shard.shard];
    size_t missing = 0;
    for (const NodeId node : voters) {
      if (!away.contains(node.value())) continue;
      needed.insert(node.value());
      ++missing;
    }
    // Whether one more node would give a majority in each shard. If all shards miss the same nodes,
    // any one of them is enough.
    one_is_enough = one_is_enough && 2 * (voters.size() - missing + 1) > voters.size() &&
                    needed.size() == missing;
  }
  if (down == 0) return {};
  const std::string what =
      fmt::format("{} of {} shards {} down: ", down, shards, down == 1 ? "is" : "are");
  if (!needed.empty()) {
    return what + fmt::format("{} {}node{} {}", down == 1 ? "it needs" : "they need",
                              one_is_enough && needed.size() > 1 ? "one of " : "",
                              needed.size() == 1 ? "" : "s", fmt::join(needed, ", "));
  }
  if (lost) return what + "replicas have lost entries, see `drumlin admin status`";
  return what + (down == 1 ? "it elects a leader" : "they elect leaders");
}

namespace {

std::string why_not_serving(const Node::Parts& parts) {
  if (!parts.peer_disks->admitted()) {
    const auto own = parts.registry->get().nodes.find(parts.config.id);
    if (own != parts.registry->get().nodes.end() &&
        own->second.state == placement::NodeRecord::State::kJoining) {
      return "joining: the leader of shard 0 has not reached this node at " +
             parts.config.self().peer.to_string() + " yet";
    }
    const std::string others = parts.peer_disks->waits_for();
    if (others.empty()) return "first start: asking the other nodes whether this one may join";
    return "first start: waiting for " + others;
  }
  if (!parts.replicas->admitted()) return "starting: waiting for the other nodes";
  if (parts.replicas->status().empty() &&
      2 * unreachable_nodes(parts).size() > parts.config.members.size()) {
    return "most other nodes cannot be reached";
  }
  // Replicas without a state are briefly interim leaders, so such shards may seem to have leaders.
  std::string down = parts.completeness->without_sound_state();
  if (down.empty() && !only_others_are_missing(parts)) down = why_shards_are_down(parts);
  return down.empty() ? parts.agreement->differs() : down;
}

}  // namespace

std::string why_not_ready(const Node::Parts& parts) {
  const std::string why = why_not_serving(parts);
  if (!why.empty() || !parts.hooks.prepare) return why;
  return parts.unprepared.empty() ? "applying the declared set-up" : parts.unprepared;
}

std::string why_not_expendable(const Node::Parts& parts) {
  if (parts.config.members.size() < 3 || parts.registry->get().factor < 3 ||
      parts.registry->has_sole_copies()) {
    return "the data has fewer than three copies";
  }
  return unreachable_nodes(parts).empty() ? why_not_ready(parts) : "other nodes are down";
}

void become_ready(Node::Parts& parts) {
  constexpr Duration kPrepareInterval = 1s;
  while (!why_not_serving(parts).empty()) {
    if (!parts.runtime.sleep_for(kPollInterval, &parts.failed).ok()) return;
  }
  while (parts.hooks.prepare) {
    const Status prepared = parts.hooks.prepare(parts.log);
    if (prepared.ok()) {
      parts.hooks.prepare = nullptr;
      break;
    }
    const std::string why = "the declared set-up is not applied: " + prepared.message();
    if (std::exchange(parts.unprepared, why) != why && !parts.failed.cancelled())
      parts.log.warn("setup", "cannot apply the set-up; retrying", {{"why", prepared.message()}});
    if (!parts.runtime.sleep_for(kPrepareInterval, &parts.failed).ok()) return;
  }
  if (parts.hooks.ready) parts.hooks.ready();
}

}  // namespace drumlin::node
