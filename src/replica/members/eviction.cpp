#include "replica/members/eviction.h"

#include <algorithm>
#include "base/codec.h"

namespace drumlin::replica {
namespace {

constexpr Duration kEvictionPause = 200ms;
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
  if (std::ranges::none_of(groups_, seems_removed)) return;
  running_ = true;
  services_.runtime.spawn("eviction", [this] {
    for (const auto& [id, group] : groups_) {
      if (group->seems_removed() && !loop_.stopping()->cancelled()) evict(*group);
    }
    running_ = false;
  });
}

void Eviction::evict(Group& group) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  std::string request;
  Writer(request).u32(shard);
  const raft::Nodes holders = services_.placement_of(group.id()).holders;
  for (const NodeId node : holders) {
    const auto answer =
        loop_.call(node, kMembers, request, after(services_.runtime.clock(), kMembersTimeout));
    if (!answer.ok()) continue;
    const auto proof = decode_committed_members(*answer);
    if (!proof.ok() || !group.drop(*proof, [&] { chunks_.erase_all(shard); })) continue;
    repair_.forget_given_up(shard);
    dropped_.Increment();
    services_.runtime.probe("replica.dropped");
    services_.observer.log.debug("raft", "deleted a removed replica", {{"shard", group.id()}});
    return;
  }
}

}  // namespace drumlin::replica
