#include "membership/registry_updater.h"

#include <fmt/format.h>

#include <algorithm>

#include "membership/disks/first_disks.h"
#include "placement/changes.h"
#include "placement/cluster_id.h"
#include "router/ask_shard.h"

namespace drumlin::membership {
namespace {

using placement::Registry;

constexpr Duration kExchangeTimeout = 1s;
constexpr Duration kExchangeInterval = 200ms;  // between exchanges with one peer each
constexpr Duration kChangeRetryDelay = 100ms;
constexpr Duration kOwnRecordTimeout = 2s;

}  // namespace

RegistryUpdater::RegistryUpdater(const Parts& parts)
    : parts_(parts),
      changing_(parts.runtime.scheduler(), parts.runtime.clock()),
      delays_(parts.runtime.random().stream("registry")) {
  parts.nodes.serve<ExchangeRegistry>(std::bind_front(&RegistryUpdater::answer, this));
}

Result<uint64_t> RegistryUpdater::refresh(Instant deadline) {
  DRUMLIN_ASSIGN(const std::string answer,
                 router::ask_shard(parts_.shards, 0, shard::GetRegistry{get().version}, deadline));
  DRUMLIN_ASSIGN(const shard::StoredRegistry stored, shard::decode_stored_registry(answer));
  DRUMLIN_TRY(parts_.copy.adopt(stored.bytes));
  return stored.version;
}

// The router of an older release could not follow a move, nor read a coded body.
Status RegistryUpdater::check_upgraded(uint32_t needed) const {
  if (!parts_.durable) {
    return {Code::kFailedPrecondition, "a cluster with storage.kv = \"memory\" cannot change"};
  }
  if (get().names_disks && needed <= shard::kNamedDisks) return {};
  for (const Member& member : parts_.config.members) {
    if (parts_.peer_disks.awaits_new_disk(member.id)) continue;
    const auto level = parts_.replicas.level_of(member.id);
    if (level && *level < needed) {
      return {Code::kFailedPrecondition,
              fmt::format("node {} does not serve feature level {}: upgrade it, or remove its "
                          "setting cluster.features",
                          member.id.value(), needed)};
    }
    // A node that is down cannot return with a release below the level of its shards.
    const auto proves = [&](const auto& each) {
      return each.second->applier().level() >= needed &&
             each.second->core().members().contains(member.id);
    };
    if (!level && std::ranges::none_of(parts_.replicas.groups(), proves)) {
      return {Code::kUnavailable,
              fmt::format("node {0} is down, and may run an older release: start it. Only if its "
                          "disk is lost for good, first run `drumlin admin replace {0}`",
                          member.id.value())};
    }
  }
  return {};
}

Status RegistryUpdater::check_hosts() const {
  return get().needs_level_of_hosts() ? Status() : check_upgraded(shard::kHosts);
}

Status RegistryUpdater::write(uint64_t expected, Registry next, Instant deadline) {
  DRUMLIN_CHECK_GE(next.version, expected);  // refresh() has adopted that version
  ++next.version;
  const std::string bytes = next.encode();
  DRUMLIN_ASSIGN(
      const shard::Reply reply,
      parts_.shards.write(0, shard::command_of(shard::PutRegistry{expected, {next.version, bytes}}),
                          deadline));
  if (reply.code != Code::kOk) return {Code::kAborted, "other changes of the cluster came first"};
  spread(std::move(next));
  return {};
}

// The others get it first, because a node that it removes is no peer afterwards.
void RegistryUpdater::spread(Registry next) {
  const std::string bytes = next.encode();
  const std::vector<NodeId> peers = parts_.nodes.peers();
  fan_out(parts_.runtime, "send registry", peers.size(), peers.size(),
          [this, peers, bytes](size_t i) { call(peers[i], bytes).status().ignore(); });
  parts_.copy.adopt(std::move(next));
}

Status RegistryUpdater::impose(const Edit& edit) {
  const Mutex::Guard guard(changing_);
  Registry next = get();
  DRUMLIN_TRY(edit(next));
  next.version += Registry::kVersionLeap;
  spread(std::move(next));
  return {};
}

// The id that the founders begin with follows from their settings. Empty disks with the same
// settings must not found a second cluster that passes for this one.
void RegistryUpdater::draw_cluster_id(Registry& first) {
  const std::string drawn = parts_.runtime.secure_bytes(first.cluster_id.size());
  first.cluster_id = placement::first_cluster_id(drawn, parts_.identity.incarnation);
}

bool RegistryUpdater::may_name_disks() const {
  return parts_.durable && std::ranges::all_of(get().nodes, [this](const auto& each) {
           return get().is_joining(each.first) ||
                  (parts_.nodes.connected(each.first) &&
                   parts_.replicas.level_of(each.first) >= shard::kNamedDisks);
         });
}

Status RegistryUpdater::name_disks(const Survey& survey, Instant deadline) {
  const Mutex::Guard guard(changing_);
  DRUMLIN_ASSIGN(const uint64_t stored, refresh(deadline));
  Registry next = get();
  if (next.names_disks) return {};
  if (!agree_on_disks(next, survey)) return {Code::kAborted, "not all nodes reach each other"};
  if (next.version == 0 && (next.nodes.size() == 1 || is_new_cluster(next, survey)))
    draw_cluster_id(next);
  name_first_disks(next, survey, parts_.config.moves_replicas);
  return write(stored, std::move(next), deadline);
}

Status RegistryUpdater::try_change(const Edit& edit, Instant deadline) {
  // Of concurrent changes only one could succeed, and the others would flood shard 0.
  const Mutex::Guard guard(changing_);
  if (parts_.runtime.clock().now() >= deadline)
    return {Code::kAborted, "other changes of the cluster came first"};
  if (get().version == 0) DRUMLIN_TRY(check_upgraded(shard::kMembership));
  DRUMLIN_ASSIGN(uint64_t stored, refresh(deadline));
  Registry next = get();
  DRUMLIN_TRY(edit(next));
  if (get().version == 0) {
    if (may_name_disks())
      return {Code::kAborted, "the first registry waits until all nodes reach each other"};
    Registry first = get();
    if (first.nodes.size() == 1) draw_cluster_id(first);
    // A change of its own: no controller would find and spread a first change that was cut short.
    DRUMLIN_TRY(write(stored, std::move(first), deadline));
    return {Code::kAborted, "the registry was just created"};
  }
  if (next == get() && stored == next.version) return {};
  return write(stored, std::move(next), deadline);
}

Status RegistryUpdater::change(const Edit& edit, Instant deadline) {
  for (;;) {
    Status done = try_change(edit, deadline);
    if (done.is(Code::kUnsupported)) return {Code::kFailedPrecondition, done.message()};
    const bool transient = done.is(Code::kAborted) || done.is(Code::kUnavailable) ||
                           done.is(Code::kOutcomeUnknown) || done.is(Code::kExhausted);
    if (!transient) return done;
    if (after(parts_.runtime.clock(), kChangeRetryDelay) >= deadline ||
        !parts_.runtime
             .sleep_for(delays_.duration_between(Duration(0), kChangeRetryDelay), &parts_.failed)
             .ok()) {
      return {Code::kUnavailable, done.message()};
    }
  }
}

// Returns the version of the peer's copy.
Result<uint64_t> RegistryUpdater::call(NodeId peer, std::string registry) {
  if (!parts_.nodes.connected(peer)) return Status(Code::kUnavailable, "not connected");
  DRUMLIN_ASSIGN(const ExchangeRegistry theirs,
                 parts_.nodes.call(peer, ExchangeRegistry{get().version, std::move(registry)},
                                   after(parts_.runtime.clock(), kExchangeTimeout)));
  versions_[peer] = theirs.version;
  DRUMLIN_TRY(parts_.copy.adopt(theirs.registry));
  return theirs.version;
}

Status RegistryUpdater::exchange(NodeId peer) {
  DRUMLIN_ASSIGN(const uint64_t theirs, call(peer, {}));
  return theirs < get().version ? call(peer, get().encode()).status() : Status();
}

Result<ExchangeRegistry> RegistryUpdater::answer(const ExchangeRegistry& request) {
  DRUMLIN_TRY(parts_.copy.adopt(request.registry));
  const bool asks = request.registry.empty() && request.version < get().version;
  return ExchangeRegistry{get().version, asks ? get().encode() : ""};
}

// With a wildcard as its only address, the node keeps the host that the join has found.
void RegistryUpdater::correct_own_record(Registry& registry) const {
  const auto own = registry.nodes.find(parts_.config.id);
  if (own == registry.nodes.end()) return;
  placement::NodeAddress address = address_of(parts_.given.self());
  if (node::is_wildcard(address.host)) address.host = own->second.address.host;
  own->second.address = std::move(address);
  own->second.zone = parts_.config.zone;
  if (own->second.host == parts_.config.host || !check_hosts().ok()) return;
  std::string former = std::exchange(own->second.host, parts_.config.host);
  if (!placement::check_room(registry).ok()) own->second.host = std::move(former);
}

// Below the feature level of name_disks(). Only the registry can give shard 0 more voters than its
// founders, or separate the replicas of founders that share a host.
void RegistryUpdater::enroll_if_needed() {
  if (may_name_disks()) return;
  const Config& config = parts_.config;
  const bool is_large =
      config.moves_replicas && config.members.size() >= Registry::kCatalogueVoters &&
      parts_.replicas.leader(0) == config.id && check_upgraded(shard::kCatalogueRecovery).ok();
  const bool has_host = !config.host.empty() && config.members.size() > 1 && check_hosts().ok();
  if (!is_large && !has_host) return;
  const Edit nothing = [](Registry& /*registry*/) { return Status(); };
  change(nothing, after(parts_.runtime.clock(), kOwnRecordTimeout)).ignore();
}

void RegistryUpdater::run(Cancellation& stop) {
  NodeId last;
  while (parts_.runtime.sleep_for(kExchangeInterval, &stop).ok()) {
    if (get().version == 0) enroll_if_needed();
    if (get().version == 0) continue;
    std::vector<NodeId> behind;
    for (const NodeId peer : parts_.nodes.peers()) {
      // It may return with an empty disk.
      if (!parts_.nodes.connected(peer)) {
        versions_.erase(peer);
      } else if (versions_[peer] != get().version) {
        behind.push_back(peer);
      }
    }
    if (!behind.empty()) {
      const auto next = std::ranges::upper_bound(behind, last);
      last = next == behind.end() ? behind.front() : *next;
      exchange(last).ignore();
    }
    Registry corrected;
    corrected.nodes = get().nodes;
    correct_own_record(corrected);
    if (corrected.nodes == get().nodes || !parts_.replicas.admitted()) continue;
    const Edit correct = [this](Registry& registry) {
      correct_own_record(registry);
      return Status();
    };
    change(correct, after(parts_.runtime.clock(), kOwnRecordTimeout)).ignore();
  }
}

}  // namespace drumlin::membership
