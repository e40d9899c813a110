#include "replica/members/eviction.h"

#include <algorithm>
#include "base/codec.h"

namespace drumlin::replica {
namespace {

constexpr Duration kEvictionPause = 200ms;
constexpr Duration kStraysPause = 5s;
constexpr Duration kMembersTimeout = 1s;

}  // namespace

Eviction::Eviction(Services& services, Loop& loop, const Groups& groups, Chunks& chunks,
                   Repair& repair)
    : services_(services),
      loop_(loop),
      groups_(groups),
      chunks_(chunks),
      repair_(repair),
      dropped_(services.observer.metrics.counter(
          "drumlin_replicas_dropped_total",
          "Replicas that this node has deleted after they had moved to other nodes")) {}

void Eviction::tick() {
  if (running_ || services_.runtime.clock().now() < not_before_) return;
  not_before_ = after(services_.runtime.clock(), kEvictionPause);
  const auto seems_removed = [](const auto& each) { return each.second->seems_removed(); };
  const bool strays_due = !strays_.empty() && !services_.protects_files &&
                          services_.runtime.clock().now() >= strays_not_before_;
  if (!strays_due && std::ranges::none_of(groups_, seems_removed)) return;
  running_ = true;
  services_.runtime.spawn("eviction", [this, strays_due] {
    for (const auto& [id, group] : groups_) {
      if (group->seems_removed() && !loop_.stopping()->cancelled()) evict(*group);
    }
    for (const uint32_t shard : strays_due ? std::exchange(strays_, {}) : std::set<uint32_t>()) {
      if (!loop_.stopping()->cancelled() && !remove_strays(shard)) strays_.insert(shard);
      strays_not_before_ = after(services_.runtime.clock(), kStraysPause);
    }
    running_ = false;
  });
}

void Eviction::look_for_strays() {
  for (const auto& [id, group] : groups_) {
    if (group->vacant()) strays_.insert(static_cast<uint32_t>(id.value()));
  }
}

std::optional<raft::CommittedMembers> Eviction::members_from(NodeId node, uint32_t shard) {
  std::string request;
  Writer(request).u32(shard);
  const auto answer =
      loop_.call(node, kMembers, request, after(services_.runtime.clock(), kMembersTimeout));
  if (!answer.ok()) return std::nullopt;
  auto proof = decode_committed_members(*answer);
  if (!proof.ok()) return std::nullopt;
  return std::move(*proof);
}

// False: try again later.
bool Eviction::remove_strays(uint32_t shard) {
  const Group& group = *groups_.at(GroupId(shard));
  const auto files = services_.files->list(shard);
  if (!files.ok()) return false;
  const auto is_copy = [](const drives::BodyFiles::Listed& file) { return file.id.is_copy(); };
  if (!group.vacant() || std::ranges::none_of(*files, is_copy)) return true;
  for (const NodeId node : raft::Nodes(services_.placement_of(group.id()).holders)) {
    const auto proof = members_from(node, shard);
    if (!proof || proof->members.contains(services_.options.self)) continue;
    services_.runtime.probe("drives.strays_removed");
    return chunks_.erase_files(shard, [&] { return group.vacant(); }).ok();
  }
  return false;
}

void Eviction::evict(Group& group) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  const raft::Nodes holders = services_.placement_of(group.id()).holders;
  for (const NodeId node : holders) {
    const auto proof = members_from(node, shard);
    if (!proof || !group.drop(*proof, [&] { chunks_.erase_all(shard); })) continue;
    repair_.forget_given_up(shard);
    if (services_.files != nullptr) strays_.insert(shard);
    dropped_.Increment();
    services_.runtime.probe("replica.dropped");
    services_.observer.log.debug("raft", "deleted a removed replica", {{"shard", group.id()}});
    return;
  }
}

}  // namespace drumlin::replica
