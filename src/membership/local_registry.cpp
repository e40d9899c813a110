#include "membership/local_registry.h"

#include <algorithm>

#include "base/hash/digest.h"

namespace drumlin::membership {
namespace {

using placement::Registry;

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

std::string settings_id_of(const Config& config, const Enrollment& enrollment) {
  const Registry& registry = enrollment.registry;
  const auto is_listed = [&](const auto& each) {
    return std::ranges::count(config.members, each.first, &Member::id) > 0;
  };
  if (!registry.names_disks || !registry.tokens.empty() ||
      registry.nodes.size() != config.members.size() ||
      !std::ranges::all_of(registry.nodes, is_listed)) {
    return {};
  }
  const std::string& secret =
      config.cluster_secret.empty() ? enrollment.secret : config.cluster_secret;
  return std::string(as_view(config.id_of_founders(secret, config.members)));
}

}  // namespace

LocalRegistry::LocalRegistry(Runtime& runtime, const Config& config, Events events)
    : runtime_(runtime),
      config_(config),
      events_(std::move(events)),
      enrollment_(initial_enrollment(config)),
      table_(get().version == 0 ? planned_table(config) : get().voters()),
      storing_(runtime.scheduler(), runtime.clock()) {}

const placement::NodeRecord* LocalRegistry::record_of_disk(uint64_t incarnation) const {
  const auto own = get().nodes.find(config_.id);
  return own != get().nodes.end() && own->second.incarnation == incarnation ? &own->second
                                                                            : nullptr;
}

bool LocalRegistry::has_sole_copies() const {
  const placement::Nodes self{config_.id};
  return std::ranges::any_of(get().shards, [&](const placement::ShardRecord& shard) {
    return shard.voters == self || (shard.moving && shard.target.voters == self);
  });
}

void LocalRegistry::store(const Enrollment& next) {
  DRUMLIN_CHECK_GE(next.registry.version, get().version);
  DRUMLIN_CHECK_EQ(next.registry.shards.size(), table_.shards());
  events_.store(next);
  enrollment_ = next;
}

void LocalRegistry::members_were_reset() {
  Enrollment next = enrollment_;
  next.resets_members = false;
  store(next);
}

void LocalRegistry::store_settings_id() {
  if (enrollment_.settings_id.empty()) return;
  Enrollment next = enrollment_;
  next.settings_id = settings_id_of(config_, next);
  if (next.settings_id != enrollment_.settings_id) store(next);
}

bool LocalRegistry::has_former_secrets() const {
  return with_secrets_of(config_, enrollment_).encode() != enrollment_.encode();
}

void LocalRegistry::store_secrets() {
  const Mutex::Guard guard(storing_);
  store(with_secrets_of(config_, enrollment_));
}

void LocalRegistry::adopt(Registry next) {
  const Mutex::Guard guard(storing_);
  if (next.version <= get().version) return;
  Enrollment enrollment = enrollment_;
  enrollment.registry = std::move(next);
  // A single node needs no secret until it grows.
  if (!config_.enrolled && config_.members.size() == 1 && config_.cluster_secret.empty()) {
    const std::string drawn = runtime_.secure_bytes(32);
    enrollment.secret = hex(drawn);
  }
  if (get().version == 0 && enrollment.registry.names_disks) {
    for (const Member& founder : config_.members)
      enrollment.founders.insert(founder.id);
  }
  if (get().version == 0 || !enrollment.settings_id.empty())
    enrollment.settings_id = settings_id_of(config_, enrollment);
  store(enrollment);
  // In place, because the router refers to the rows. A removed node finishes its requests as it
  // was.
  if (get().nodes.contains(config_.id))
    std::ranges::move(get().voters().replicas, table_.replicas.begin());
  events_.adopted();
}

Status LocalRegistry::adopt(std::string_view bytes) {
  if (bytes.empty()) return {};
  DRUMLIN_ASSIGN(Registry next, Registry::decode(bytes));
  if (next.shards.size() != table_.shards())
    return {Code::kCorrupt, "a registry with another number of shards"};
  // A connection that began before either node had its registry has not compared the final ids.
  if (get().names_disks && next.version > get().version &&
      (!next.names_disks || next.cluster_id != get().cluster_id)) {
    return {Code::kRefused, "a registry of another cluster, or of a history that was given up"};
  }
  adopt(std::move(next));
  return {};
}

}  // namespace drumlin::membership
