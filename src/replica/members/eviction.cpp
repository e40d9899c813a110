#include "replica/members/eviction.h"

#include <algorithm>

namespace drumlin::replica {
namespace {

constexpr Duration kEvictionPause = 200ms;

}  // namespace

Eviction::Eviction(Services& services, Loop& loop, const Groups& groups, Repair& repair,
                   CopyProof& proof, Collector& collector)
    : services_(services),
      loop_(loop),
      groups_(groups),
      repair_(repair),
      proof_(proof),
      collector_(collector),
      dropped_(services.observer.metrics.counter(
          "drumlin_replicas_dropped_total",
          "Replicas that this node has deleted after they had moved to other nodes")) {}

void Eviction::tick(std::span<Group* const> awake) {
  if (running_ || services_.runtime.clock().now() < not_before_) return;
  not_before_ = after(services_.runtime.clock(), kEvictionPause);
  const auto seems_removed = [](const Group* group) { return group->life().seems_removed(); };
  if (std::ranges::none_of(awake, seems_removed)) return;
  running_ = true;
  services_.runtime.spawn("eviction", [this] {
    for (const auto& [id, group] : groups_) {
      if (group->life().seems_removed() && !loop_.stopping()->cancelled()) evict(*group);
    }
    running_ = false;
  });
}

void Eviction::evict(Group& group) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  const Result<CopyProof::Members> members = proof_.members_of(shard);
  if (!members.ok() || !group.life().drop(members->leader, members->committed)) return;
  repair_.retry_given_up(shard);  // which finds that they are not needed here
  collector_.replica_dropped(
      shard, group.life().has_had_a_leader() ? Strays::Origin::kMove : Strays::Origin::kUnknown);
  dropped_.Increment();
  services_.runtime.probe("replica.dropped");
  services_.observer.log.debug("raft", "deleted a removed replica", {{"shard", group.id()}});
}

}  // namespace drumlin::replica
