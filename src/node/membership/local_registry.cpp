#include "node/membership/local_registry.h"

#include <fmt/format.h>
#include <algorithm>
#include "base/hash/digest.h"
#include "node/parts.h"
#include "placement/leaders.h"
#include "placement/slots.h"
#include "router/ask_shard.h"
#include "runtime/fan_out.h"

namespace drumlin::node {
namespace {

using placement::Registry;

constexpr Duration kExchangeTimeout = 1s;
constexpr Duration kExchangeInterval = 200ms;  // between exchanges with one peer each
constexpr Duration kChangeRetryDelay = 100ms;
constexpr Duration kOwnRecordTimeout = 2s;

Enrollment initial_enrollment(const Config& config) {
  if (config.enrolled) return Enrollment::decode(config.enrolled->enrollment).value();
  std::map<NodeId, placement::NodeRecord> founders;
  for (const Member& member : config.members)
    founders[member.id].address = address_of(member);
  Enrollment out;
  out.registry = Registry::of_founders(std::move(founders), planned_table(config));
  out.registry.cluster_id = config.cluster_id();
  return out;
}

Enrollment with_secrets_of(const Config& config, Enrollment enrollment) {
  if (!enrollment.secret.empty()) enrollment.secret = config.cluster_secret;
  if (!enrollment.access_key.empty()) {
    enrollment.access_key = config.access_key;
    enrollment.secret_key = config.secret_key;
  }
  return enrollment;
}

}  // namespace

LocalRegistry::LocalRegistry(Node::Parts& parts)
    : parts_(parts),
      enrollment_(initial_enrollment(parts.config)),
      table_(get().version == 0 ? planned_table(parts.config) : get().voters()),
      storing_(parts.runtime.scheduler(), parts.runtime.clock()),
      changing_(parts.runtime.scheduler(), parts.runtime.clock()),
      delays_(parts.runtime.random().stream("registry")) {
  parts.nodes.serve<ExchangeRegistry>(std::bind_front(&LocalRegistry::answer, this));
}

bool LocalRegistry::has_sole_copies() const {
  const placement::Nodes self{parts_.config.id};
  return std::ranges::any_of(get().shards, [&](const placement::ShardRecord& shard) {
    return shard.voters == self || (shard.moving && shard.target.voters == self);
  });
}

void LocalRegistry::apply_placements() {
  const Registry& registry = get();
  // Each move would change the preferred leaders of many shards.
  const bool rests = std::ranges::none_of(registry.shards, &placement::ShardRecord::moving);
  const std::vector<NodeId> leaders =
      rests ? placement::preferred_leaders(table_) : std::vector<NodeId>(table_.shards());
  std::vector<replica::ShardPlacement> placements;
  for (const placement::ShardRecord& shard : registry.shards) {
    placements.push_back(
        {shard.holders, std::nullopt, leaders[placements.size()], registry.factor, shard.voters});
    if (registry.version > 0)
      placements.back().target = {shard.target.voters, {}, shard.target.learners};
  }
  parts_.services->placements = std::move(placements);
  replica::CodingPolicy& policy = parts_.services->coding;
  policy = {registry.coding.changes, registry.coding.scheme, registry.coding.hurried, {}, {}};
  for (const auto& [id, node] : registry.nodes)
    policy.nodes.insert(id);
  policy.plan = [this](uint32_t shard, coding::Scheme scheme, const std::vector<NodeId>& current) {
    return placement::plan_slots(get(), shard, scheme, current);
  };
  parts_.services->options.alone = has_sole_copies();
}

void LocalRegistry::apply() {
  apply_placements();
  parts_.set_peers();
}

void LocalRegistry::update_members() {
  if (!get().nodes.contains(parts_.config.id)) return;
  Registry addressed;
  addressed.nodes = get().nodes;
  parts_.address_book.correct(addressed.nodes);
  parts_.config.members = members_of(addressed, parts_.given.members);
  parts_.set_peers();
}

void LocalRegistry::store(const Enrollment& next) {
  const Status written = parts_.superblock->change([&](wal::Superblock& block) {
    block.enrollment = next.encode();
    block.cluster_id = next.registry.cluster_id;
  });
  if (!written.ok())
    parts_.runtime.halt("the superblock cannot be written: " + written.to_string());
  enrollment_ = next;
}

void LocalRegistry::members_were_reset() {
  Enrollment next = enrollment_;
  next.resets_members = false;
  store(next);
}

bool LocalRegistry::has_former_secrets() const {
  return with_secrets_of(parts_.config, enrollment_).encode() != enrollment_.encode();
}

void LocalRegistry::store_secrets() {
  const Mutex::Guard guard(storing_);
  store(with_secrets_of(parts_.config, enrollment_));
}

void LocalRegistry::adopt(Registry next) {
  const Mutex::Guard guard(storing_);
  if (next.version <= get().version) return;
  Config& config = parts_.config;
  Enrollment enrollment = enrollment_;
  enrollment.registry = std::move(next);
  // A single node needs no secret until it grows.
  if (!config.enrolled && config.members.size() == 1 && config.cluster_secret.empty()) {
    std::string drawn(32, '\0');
    parts_.runtime.secure_random(drawn);
    enrollment.secret = hex(drawn);
  }
  store(enrollment);

  const Registry& registry = get();
  if (!config.enrolled) {
    config.enrolled = {registry.cluster_id, {}, planned_table(config).encode(), {}};
    if (config.cluster_secret.empty()) config.cluster_secret = enrollment_.secret;
    parts_.identity.cluster_id = registry.cluster_id;
    parts_.identity.secret = config.cluster_secret;
    parts_.agreement->set_own(config);
  }
  if (!registry.nodes.contains(config.id)) {
    parts_.log.warn("membership", "this node was removed from the cluster, and stops", {});
    parts_.runtime.probe("membership.removed");
    parts_.failed.cancel();
    return;
  }
  config.enrolled->last_id = registry.last_id;
  // In place, because the router refers to the rows.
  std::ranges::move(registry.voters().replicas, table_.replicas.begin());
  apply_placements();
  update_members();
  parts_.admit_if_due();
}

Status LocalRegistry::adopt(std::string_view bytes) {
  if (bytes.empty()) return {};
  DRUMLIN_ASSIGN(Registry next, Registry::decode(bytes));
  if (next.shards.size() != table_.shards())
    return {Code::kCorrupt, "a registry with another number of shards"};
  adopt(std::move(next));
  return {};
}

// Returns the version in shard 0. It is below that of the copy after a salvage or a new cluster.
Result<uint64_t> LocalRegistry::refresh(Instant deadline) {
  DRUMLIN_ASSIGN(
      const std::string answer,
      router::ask_shard(parts_.router->shards(), 0, shard::GetRegistry{get().version}, deadline));
  DRUMLIN_ASSIGN(const shard::StoredRegistry stored, shard::decode_stored_registry(answer));
  DRUMLIN_TRY(adopt(stored.bytes));
  return stored.version;
}

// The router of an older release could not follow a move, nor read a coded body.
Status LocalRegistry::check_upgraded(uint32_t needed) const {
  if (!parts_.kv->durable()) {
    return {Code::kFailedPrecondition, "a cluster with storage.kv = \"memory\" cannot change"};
  }
  for (const Member& member : parts_.config.members) {
    if (parts_.peer_disks->awaits_new_disk(member.id)) continue;
    const auto level = parts_.replicas->level_of(member.id);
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
    if (!level && std::ranges::none_of(parts_.replicas->groups(), proves)) {
      return {Code::kUnavailable,
              fmt::format("node {} is down, and may run an older release: start it",
                          member.id.value())};
    }
  }
  return {};
}

Status LocalRegistry::write(uint64_t expected, Registry next, Instant deadline) {
  ++next.version;
  const std::string bytes = next.encode();
  DRUMLIN_ASSIGN(
      const shard::Reply reply,
      parts_.router->shards().write(
          0, shard::command_of(shard::PutRegistry{expected, {next.version, bytes}}), deadline));
  if (reply.code != Code::kOk) return {Code::kAborted, "other changes of the cluster came first"};
  spread(std::move(next));
  return {};
}

// The others get it first, because a node that it removes is no peer afterwards.
void LocalRegistry::spread(Registry next) {
  const std::string bytes = next.encode();
  const std::vector<NodeId> peers = parts_.nodes.peers();
  fan_out(parts_.runtime, "send registry", peers.size(), peers.size(),
          [this, peers, bytes](size_t i) { call(peers[i], bytes).status().ignore(); });
  adopt(std::move(next));
}

Status LocalRegistry::impose(const Edit& edit) {
  const Mutex::Guard guard(changing_);
  Registry next = get();
  DRUMLIN_TRY(edit(next));
  next.version += Registry::kVersionLeap;
  spread(std::move(next));
  return {};
}

Status LocalRegistry::try_change(const Edit& edit, Instant deadline) {
  // Of concurrent changes only one could succeed, and the others would flood shard 0.
  const Mutex::Guard guard(changing_);
  if (parts_.runtime.clock().now() >= deadline)
    return {Code::kAborted, "other changes of the cluster came first"};
  if (get().version == 0) DRUMLIN_TRY(check_upgraded(shard::kMembership));
  DRUMLIN_ASSIGN(uint64_t stored, refresh(deadline));
  Registry next = get();
  DRUMLIN_TRY(edit(next));
  if (get().version == 0) {
    // The id of a single node follows from its configuration. If its disk is lost later, an empty
    // one must not found a second cluster with the same id.
    Registry first = get();
    if (first.nodes.size() == 1) {
      std::string drawn(first.cluster_id.size(), '\0');
      parts_.runtime.secure_random(drawn);
      std::ranges::copy(drawn, first.cluster_id.begin());
    }
    // A change of its own: no controller would find and spread a first change that was cut short.
    DRUMLIN_TRY(write(stored, std::move(first), deadline));
    return {Code::kAborted, "the registry was just created"};
  }
  if (next == get() && stored == next.version) return {};
  return write(stored, std::move(next), deadline);
}

Status LocalRegistry::change(const Edit& edit, Instant deadline) {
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
Result<uint64_t> LocalRegistry::call(NodeId peer, std::string registry) {
  if (!parts_.nodes.connected(peer)) return Status(Code::kUnavailable, "not connected");
  DRUMLIN_ASSIGN(const ExchangeRegistry theirs,
                 parts_.nodes.call(peer, ExchangeRegistry{get().version, std::move(registry)},
                                   after(parts_.runtime.clock(), kExchangeTimeout)));
  versions_[peer] = theirs.version;
  DRUMLIN_TRY(adopt(theirs.registry));
  return theirs.version;
}

Status LocalRegistry::exchange(NodeId peer) {
  DRUMLIN_ASSIGN(const uint64_t theirs, call(peer, {}));
  return theirs < get().version ? call(peer, get().encode()).status() : Status();
}

Result<ExchangeRegistry> LocalRegistry::answer(const ExchangeRegistry& request) {
  DRUMLIN_TRY(adopt(request.registry));
  const bool asks = request.registry.empty() && request.version < get().version;
  return ExchangeRegistry{get().version, asks ? get().encode() : ""};
}

// With a wildcard as its only address, the node keeps the host that the join has found.
void LocalRegistry::correct_own_record(Registry& registry) const {
  const auto own = registry.nodes.find(parts_.config.id);
  if (own == registry.nodes.end()) return;
  placement::NodeAddress address = address_of(parts_.given.self());
  if (is_wildcard(address.host)) address.host = own->second.address.host;
  own->second.address = std::move(address);
  own->second.zone = parts_.config.zone;
}

// Only the registry can give shard 0 more voters than its founders.
void LocalRegistry::enroll_if_large() {
  const Config& config = parts_.config;
  if (!config.enrolls_itself || config.members.size() < Registry::kCatalogueVoters ||
      parts_.replicas->leader(0) != config.id || !check_upgraded(shard::kCatalogueRecovery).ok()) {
    return;
  }
  const Edit nothing = [](Registry& /*registry*/) { return Status(); };
  change(nothing, after(parts_.runtime.clock(), kOwnRecordTimeout)).ignore();
}

void LocalRegistry::run(Cancellation& stop) {
  NodeId last;
  while (parts_.runtime.sleep_for(kExchangeInterval, &stop).ok()) {
    if (get().version == 0) enroll_if_large();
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
    if (corrected.nodes == get().nodes || !parts_.replicas->admitted()) continue;
    const Edit correct = [this](Registry& registry) {
      correct_own_record(registry);
      return Status();
    };
    change(correct, after(parts_.runtime.clock(), kOwnRecordTimeout)).ignore();
  }
}

}  // namespace drumlin::node
