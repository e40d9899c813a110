#include "placement/changes.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>
#include "placement/disks.h"
#include "placement/slots.h"

namespace drumlin::placement {
namespace {

using State = NodeRecord::State;

constexpr size_t kMaxTokens = 128;
// The superblock must hold the registry, also while all shards move.
constexpr size_t kMaxBytesOfNodes = 12 << 10;

constexpr coding::Scheme kTwoPlusTwo = kOfferedSchemes[0];
constexpr coding::Scheme kFourPlusTwo = kOfferedSchemes[1];

Status refusal(std::string message) {
  return {Code::kFailedPrecondition, std::move(message)};
}

void begin_to_balance(Registry& registry) {
  registry.allow_moves();
  if (registry.balance == Registry::Balance::kUntilFirstChange)
    registry.balance = Registry::Balance::kOn;
}

Status claim_token(Registry& registry, uint64_t token, NodeId node, WallTime now) {
  if (token == 0) return {};
  const auto found = registry.tokens.find(token);
  if (found == registry.tokens.end() || found->second.expires < now ||
      (found->second.used_by != NodeId() && found->second.used_by != node)) {
    return refusal("the token was used or has expired: get a new one with `drumlin admin token`");
  }
  found->second.used_by = node;
  return {};
}

}  // namespace

Status check_room(const Registry& registry) {
  // Of each node.
  const size_t fixed_bytes = registry.names_disks ? 44 : registry.needs_level_of_hosts() ? 32 : 27;
  size_t bytes = 0;
  for (const auto& [id, node] : registry.nodes)
    bytes += fixed_bytes + node.address.host.size() + node.zone.size() + node.host.size();
  if (registry.nodes.size() <= Registry::kMaxNodes && bytes <= kMaxBytesOfNodes) return {};
  return refusal(
      fmt::format("a cluster has at most {} nodes, and {} bytes for their addresses, hosts and "
                  "zones: remove a node, or use shorter host names",
                  Registry::kMaxNodes, kMaxBytesOfNodes));
}

Result<NodeRecord*> find_node(Registry& registry, NodeId node) {
  const auto found = registry.nodes.find(node);
  if (found != registry.nodes.end()) return &found->second;
  return Status(Code::kNotFound, fmt::format("this cluster has no node {}: `drumlin admin "
                                             "cluster` lists the nodes",
                                             node.value()));
}

NodeId node_at(const Registry& registry, const NodeAddress& address) {
  NodeId out;
  for (const auto& [id, node] : registry.nodes) {
    if (node.address.host == address.host && node.address.peer_port == address.peer_port) out = id;
  }
  return out;
}

Status add_token(Registry& registry, uint64_t token, WallTime now, Duration lifetime) {
  std::erase_if(registry.tokens, [now](const auto& each) { return each.second.expires < now; });
  registry.allow_moves();
  registry.tokens.try_emplace(token, Token{now + lifetime, {}});
  if (registry.tokens.size() <= kMaxTokens) return {};
  return refusal(fmt::format("{} tokens are unused: use them, or let them expire", kMaxTokens));
}

Result<NodeId> join(Registry& registry, const Applicant& applicant, WallTime now) {
  const NodeId former = node_at(registry, applicant.address);
  const NodeId wanted = applicant.wanted_id;
  if (former != NodeId() && registry.nodes.at(former).state == State::kJoining &&
      (wanted == NodeId() || wanted == former)) {
    DRUMLIN_TRY(claim_token(registry, applicant.token, former, now));
    registry.nodes.at(former).host = applicant.host;
    return former;
  }
  const NodeId id = wanted == NodeId() ? registry.last_id + 1 : wanted;
  if (id <= registry.last_id || id.value() > UINT32_MAX) {
    return refusal(fmt::format(
        "node.id = {} is not free, as ids are never reused: omit it, or choose one above {}. To "
        "replace a lost disk, first run `drumlin admin replace {}`",
        id.value(), registry.last_id.value(), id.value()));
  }
  DRUMLIN_TRY(claim_token(registry, applicant.token, id, now));
  // An unfinished join has nothing to drain, and in any other state would pass for a founder.
  if (registry.is_joining(former)) registry.nodes.erase(former);
  if (registry.nodes.contains(former)) registry.nodes.at(former).state = State::kDraining;
  registry.allow_moves();
  registry.last_id = id;
  registry.nodes[id] = {State::kJoining, applicant.address, applicant.zone, 0, applicant.host};
  DRUMLIN_TRY(check_room(registry));
  return id;
}

void confirm_join(Registry& registry, NodeId node, uint64_t incarnation) {
  NodeRecord& record = registry.nodes.at(node);
  record.state = State::kActive;
  if (registry.names_disks) enter_disk(registry, node, incarnation);
  record.incarnation = incarnation;
  std::erase_if(registry.tokens, [node](const auto& each) { return each.second.used_by == node; });
  begin_to_balance(registry);
}

Status use_token(Registry& registry, uint64_t token, NodeId node, WallTime now) {
  return claim_token(registry, token, node, now);
}

Status drain(Registry& registry, NodeId node) {
  DRUMLIN_ASSIGN(NodeRecord* const record, find_node(registry, node));
  if (record->state == State::kDraining) return {};
  if (record->state == State::kJoining)
    return refusal(fmt::format("node {} has not finished its join: remove it", node.value()));
  record->state = State::kDraining;
  // If its host stays, the drain makes nothing worse where the hosts are too few already.
  const bool host_stays = registry.on_host_of(node, registry.active()) > 0;
  const size_t left = host_stays ? registry.active().size() : registry.active_hosts();
  const char* const unit = host_stays ? "nodes" : registry.hosts_word();
  if (left == 0) return refusal("no other node could take the data: join one first");
  // Just after the copies were raised, only shard 0 may have that many. The planner keeps them.
  const size_t copies = std::min<size_t>(registry.copies_of(0), registry.factor);
  if (left < copies) {
    return refusal(
        fmt::format("{} copies need {} {}, and {} would be left: join a node first, "
                    "or keep fewer copies with `drumlin admin replicas {}`",
                    copies, copies, unit, left, left < 3 ? 1 : 3));
  }
  if (const coding::Scheme scheme = registry.coding.scheme;
      scheme.data != 0 && left < nodes_needed(scheme)) {
    return refusal(
        fmt::format("erasure coding {} needs {} {}, and {} would be left: join a node first, or "
                    "choose another "
                    "scheme with `drumlin admin coding`",
                    scheme.name(), nodes_needed(scheme), unit, left));
  }
  begin_to_balance(registry);
  return {};
}

Status resume(Registry& registry, NodeId node) {
  DRUMLIN_ASSIGN(NodeRecord* const record, find_node(registry, node));
  if (record->state == State::kDraining) record->state = State::kActive;
  return {};
}

Status set_factor(Registry& registry, uint64_t factor) {
  if (factor != 1 && factor != 3 && factor != 5)
    return {Code::kInvalidArgument, "the number of replicas must be 1, 3 or 5"};
  const size_t nodes = registry.active_hosts();
  if (factor > registry.factor && factor > nodes) {
    return refusal(
        fmt::format("{0} copies need {0} active {2}, and the cluster has {1}: join "
                    "more {2} first",
                    factor, nodes, registry.hosts_word()));
  }
  registry.factor = static_cast<uint32_t>(factor);
  begin_to_balance(registry);
  return {};
}

Status move_replica(Registry& registry, uint64_t shard, NodeId from, NodeId to) {
  if (shard >= registry.shards.size()) {
    return {Code::kNotFound,
            fmt::format("the shards are numbered from 0 to {}", registry.shards.size() - 1)};
  }
  DRUMLIN_TRY(find_node(registry, from).status());
  DRUMLIN_ASSIGN(const NodeRecord* const destination, find_node(registry, to));
  ShardRecord& record = registry.shards[shard];
  const Nodes now = record.target.all();
  const bool repeated = record.pinned && !now.contains(from) && now.contains(to);
  if (repeated) return {};
  if (!now.contains(from))
    return refusal(fmt::format("node {} has no replica of shard {}", from.value(), shard));
  if (now.contains(to))
    return refusal(fmt::format("node {} has a replica of shard {} already", to.value(), shard));
  if (destination->state != State::kActive) {
    return refusal(fmt::format("node {} is {}, and only active nodes get replicas", to.value(),
                               name_of(destination->state)));
  }
  if (record.moving) return refusal(fmt::format("shard {} is moving: try again later", shard));
  Replicas next = record.target;
  Nodes& role = next.voters.contains(from) ? next.voters : next.learners;
  role.erase(from);
  role.insert(to);
  if (registry.on_host_of(to, next.all()) > 1) {
    return refusal(
        fmt::format("host \"{}\" has a replica of shard {} already: choose a node of another host",
                    destination->host, shard));
  }
  const auto in_zone = [&](const Nodes& voters) {
    return static_cast<size_t>(std::ranges::count_if(
        voters, [&](NodeId id) { return registry.nodes.at(id).zone == destination->zone; }));
  };
  if (2 * in_zone(next.voters) > now.size() && 2 * in_zone(record.target.voters) <= now.size() &&
      now.size() > 1) {
    return refusal(
        fmt::format("zone \"{}\" would have a majority of shard {}: choose a node of "
                    "another zone",
                    destination->zone, shard));
  }
  record.retarget(std::move(next));
  record.pinned = true;
  registry.allow_moves();
  return {};
}

Status set_coding(Registry& registry, coding::Scheme scheme) {
  if (scheme != coding::Scheme() && std::ranges::count(kOfferedSchemes, scheme) == 0)
    return {Code::kInvalidArgument, "the scheme must be 2+2, 4+2, 8+3 or off"};
  if (scheme == registry.coding.scheme) return {};
  const size_t nodes = registry.active_hosts();
  if (scheme.data != 0 && nodes < nodes_needed(scheme)) {
    return refusal(fmt::format(
        "{} needs {} active {} to survive the loss of one, and the cluster has {}: "
        "join more {} first",
        scheme.name(), nodes_needed(scheme), registry.hosts_word(), nodes, registry.hosts_word()));
  }
  if (scheme == kTwoPlusTwo && nodes < scheme.slots()) {
    return refusal(fmt::format(
        "2+2 needs 4 active {}, and the cluster has {}: on fewer it survives no more than 4+2, "
        "and costs more",
        registry.hosts_word(), nodes));
  }
  registry.allow_moves();
  registry.coding.scheme = scheme;
  ++registry.coding.changes;
  return {};
}

void set_machine_defaults(Registry& registry, bool may_code, bool may_pack) {
  // Without balancing, a drive that is replaced after its shards have moved would stay empty.
  if (registry.balance != Registry::Balance::kOff) registry.balance = Registry::Balance::kOn;
  const size_t drives = registry.nodes.size();
  if (!may_code || registry.coding.changes != 0 || drives < kTwoPlusTwo.slots()) return;
  // Each fragment gets a drive of its own, so a rebuild survives a bad sector.
  const Status coded =
      set_coding(registry, drives < kFourPlusTwo.slots() ? kTwoPlusTwo : kFourPlusTwo);
  if (coded.ok() && may_pack && registry.packing.changes == 0) set_packing(registry, true);
}

void set_packing(Registry& registry, bool on) {
  if (std::exchange(registry.packing.on, on) != on) ++registry.packing.changes;
}

void hurry_packing(Registry& registry) {
  if (registry.packing.changes != 0) registry.packing.hurries = ++registry.packing.changes;
}

void rewrite_packs(Registry& registry, uint8_t waste_percent) {
  if (registry.packing.changes == 0) return;
  registry.packing.rewrites = ++registry.packing.changes;
  registry.packing.waste_percent = waste_percent;
}

void hurry_coding(Registry& registry) {
  if (registry.coding.changes == 0) return;
  ++registry.coding.hurried;
  ++registry.coding.changes;
}

void set_balance(Registry& registry, bool on) {
  registry.balance = on ? Registry::Balance::kOn : Registry::Balance::kOff;
  for (ShardRecord& shard : registry.shards)
    shard.pinned = shard.pinned && !on;
}

void observe(Registry& registry, uint32_t shard, const Replicas& members, bool settled) {
  ShardRecord& record = registry.shards.at(shard);
  if (members == record.target && (settled || !record.moving)) {
    record.voters = members.voters;
    record.holders = members.all();
    record.moving = false;
    return;
  }
  const auto known = [&](Nodes nodes) {
    std::erase_if(nodes, [&](NodeId node) { return !registry.nodes.contains(node); });
    return nodes;
  };
  if (!known(members.voters).empty()) record.voters = known(members.voters);
  record.holders.merge(known(members.all()));
  record.moving = true;
}

}  // namespace drumlin::placement
