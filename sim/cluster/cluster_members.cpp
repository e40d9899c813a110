// The parts of Cluster for nodes that join and leave.
#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {
namespace {

// Five if there are five nodes, of which no more than two are counted in one of three or more
// zones. Computed here once more, so that a mistake in the product's rule is noticed.
size_t voters_of_catalogue(const placement::Registry& registry) {
  std::map<std::string, size_t> zones;
  for (const NodeId node : registry.active())
    ++zones[registry.nodes.at(node).zone];
  size_t nodes = 0;
  for (const auto& [zone, count] : zones)
    nodes += zones.size() < 3 ? count : std::min<size_t>(count, 2);
  return registry.factor > 1 && nodes >= 5 ? 5 : 0;
}

}  // namespace

// A node has only versions that shard 0 has committed.
const placement::Registry& Cluster::registry() const {
  for (const auto& slot : slots_) {
    if (slot->node == nullptr || slot->node->parts().registry == nullptr) continue;
    const placement::Registry& own = slot->node->parts().registry->get();
    if (own.version > registry_.version || registry_.nodes.empty()) registry_ = own;
  }
  return registry_;
}

Cluster::Nodes Cluster::without_removed(Nodes set) const {
  for (uint32_t node = 1; node <= nodes(); ++node) {
    if (was_removed(node)) set &= ~(1U << (node - 1));
  }
  return set;
}

void Cluster::let_join(uint32_t node, const std::string& token) {
  Slot& slot = *slots_.at(node - 1);
  slot.may_start = true;
  if (token.empty()) return;
  node::Config& config = slot.config;
  config.join_token = token;
  config.cluster_secret = config.access_key = config.secret_key = "";
}

void Cluster::insert_new_disk(uint32_t node, bool with_data_drives) {
  expect_restarts();
  machine(node).disk().replace(nullptr);
  if (with_data_drives)
    machine(node).drives().renew(static_cast<uint32_t>(config(node).drives.size()));
  node::Config& own = slots_.at(node - 1)->config;
  if (std::exchange(own.join_token, "").empty()) return;
  own.cluster_secret = config(1).cluster_secret;
  own.access_key = config(1).access_key;
  own.secret_key = config(1).secret_key;
}

void Cluster::stop_observing() {
  observed_ = false;
  for (const auto& slot : slots_)
    slot->watch.detach();
}

void Cluster::log_event(std::string_view text) {
  world_.event(nullptr, "operator", 0, 0, text);
  if (!log_) return;
  const double seconds = to_seconds(world_.now().time_since_epoch());
  log_(observe::Level::kInfo, fmt::format("operator at {:.3f} s: {}", seconds, text));
}

void Cluster::expect_restarts() {
  raft_.expect_restarts(
      [this](NodeId id, GroupId group) {
        replica::ReplicaSet& replicas = *node(static_cast<uint32_t>(id.value()))->parts().replicas;
        return replicas.group(static_cast<uint32_t>(group.value()))->applier().loaded_members();
      },
      [this](GroupId group, LogIndex index) { memory_.restarted(group, index); });
}

void Cluster::lose_all_but(uint32_t survivor) {
  world_.counters().injected("survivor");
  slots_.at(survivor - 1)->founds = true;
  for (uint32_t n = 1; n <= nodes(); ++n) {
    if (n == survivor) continue;
    machine(n).disk().replace(nullptr);
    machine(n).drives().renew(static_cast<uint32_t>(config(n).drives.size()));
    damaged(n);
    raft_.swapped(NodeId(n));
  }
}

bool Cluster::has_begun() const {
  for (uint32_t node = 1; node <= nodes(); ++node) {
    if (!config(node).joins && !takes_part(node)) return false;
  }
  return true;
}

bool Cluster::takes_commands(uint32_t node) const {
  const Slot& slot = *slots_.at(node - 1);
  return slot.machine.running() && takes_part(node) && !slot.told_to_stop &&
         slot.node->parts().admin && !slot.node->parts().failed.cancelled();
}

// As an operator would, who tries another member after a failure.
void Cluster::choose_member_to_join(Slot& slot) {
  uint32_t chosen = 1;
  for (uint32_t i = 0; i < nodes(); ++i) {
    const auto node = static_cast<uint32_t>(1 + ((slot.machine.boots() + i) % nodes()));
    if (takes_part(node) && !was_removed(node)) chosen = node;
  }
  slot.config.join = config(chosen).self().peer.to_string();
  // While the secret changes, the manual gives a joining node the values of that member.
  const node::Config& member = config(chosen);
  if (std::exchange(slot.join_failed, false) && !slot.config.cluster_secret.empty() &&
      !member.cluster_secret.empty() && member.cluster_secret != slot.config.cluster_secret) {
    slot.config.cluster_secret = member.cluster_secret;
    slot.config.new_cluster_secret = member.new_cluster_secret;
  }
}

// Whether the node has ended because its join has failed, or because it was removed.
bool Cluster::ends_outside(Slot& slot) {
  constexpr uint32_t kStartsAfterRemoval = 2;
  if (!was_removed(static_cast<uint32_t>(slot.id.value()))) return slot.node->parts().config.joins;
  if (++slot.refusals >= kStartsAfterRemoval) slot.may_start = false;
  return true;
}

std::string Cluster::misplaced(uint32_t shard, Nodes set) const {
  const raft::Membership& members = raft_.members(GroupId(shard));
  const placement::ShardRecord& record = registry_.shards[shard];
  raft::Membership target{record.target.voters, {}, record.target.learners};
  for (const NodeId id : record.target.all())
    target.set_disk(id, registry_.nodes.at(id).disk);
  if (record.moving || members != target) {
    return fmt::format("is moving: it has {}, and its target is {}", to_string(members),
                       to_string(target));
  }
  // With hosts, copies count those: see HostChecker.
  if (registry_.is_fixed() || !config(1).host.empty()) return {};
  // Nothing replaces a node that stays away.
  const Nodes away = without_removed(everybody()) & ~set;
  if (config(1).dead_after == Duration(0) && !all_in(~away, shard)) return {};
  placement::Nodes usable = registry_.active();
  std::erase_if(usable, [&](NodeId id) { return !holds(set, static_cast<uint32_t>(id.value())); });
  // Without enough nodes, some replicas stay where they should not be.
  const size_t wanted =
      std::max<size_t>(registry_.factor, shard == 0 ? voters_of_catalogue(registry_) : 0);
  if (usable.size() < wanted) return {};
  const auto is_older = [this](NodeId id) {
    return config(static_cast<uint32_t>(id.value())).feature_level < shard::kCatalogueRecovery;
  };
  const bool enough =
      members.voters.size() == wanted ||
      (members.voters.size() == registry_.factor && std::ranges::any_of(usable, is_older));
  if (!enough || !std::ranges::includes(usable, members.all()))
    return fmt::format("has {}, but needs {} copies on active nodes", to_string(members), wanted);
  return {};
}

// REQUIRES: all nodes of the set run.
std::string Cluster::unsettled(Nodes set) {
  if (registry().version == 0) return {};
  verdict_.evaluated("settled");
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    const std::string why = misplaced(shard, set);
    if (!why.empty()) return fmt::format("shard {} {}", shard, why);
  }
  if (registry_.backlog.moves > 0) return "the planner does not rest";
  for (uint32_t number = 1; number <= nodes(); ++number) {
    const auto is_connected = [this](const rpc::Peer* peer) {
      return peer->connected(rpc::Lane::kControl) && !registry_.was_removed(peer->node());
    };
    if (was_removed(number) && takes_part(number) &&
        std::ranges::any_of(node(number)->parts().peers.all(), is_connected)) {
      return fmt::format("node {} was removed, and is still connected", number);
    }
    if (!holds(set, number)) continue;
    const node::Node::Parts& parts = node(number)->parts();
    if (parts.registry->get().version != registry_.version)
      return fmt::format("node {} has an outdated registry", number);
    if (registry_.nodes.at(NodeId(number)).state == placement::NodeRecord::State::kDead)
      return fmt::format("node {} runs, but counts as dead", number);
    for (const auto& [id, group] : parts.replicas->groups()) {
      if (group->life().vacant() != raft_.members(id).contains(NodeId(number))) continue;
      return fmt::format(
          "node {}, shard {}: {}", number, id.value(),
          group->life().vacant() ? "is a member, but vacant" : "keeps a removed replica");
    }
  }
  return {};
}

}  // namespace drumlin::sim
