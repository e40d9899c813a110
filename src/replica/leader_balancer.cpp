#include "replica/leader_balancer.h"

#include <algorithm>
#include <tuple>
#include <vector>

namespace drumlin::replica {
namespace {

// Writes of a shard wait during its transfer, so only few shards are moved at once.
constexpr size_t kTransfersPerTick = 2;
constexpr Duration kHandOverPoll = 5ms;

}  // namespace

LeaderBalancer::LeaderBalancer(Services& services, Groups& groups, const Outbox& outbox)
    : services_(services),
      groups_(groups),
      outbox_(outbox),
      transfers_(services.observer.metrics.counter(
          "drumlin_leadership_transfers_total",
          "Transfers of a shard's leadership that this node has begun")) {}

void LeaderBalancer::tick(std::span<Group* const> awake, bool has_room) {
  if (stopping_) return;
  const bool balances = services_.options.leader_balance > Duration(0);
  size_t begun = 0;
  for (Group* const group : awake) {
    if (group->life().vacant()) continue;
    group->set_willing_to_lead(has_room && reaches_majority(*group));
    if (!balances || begun == kTransfersPerTick) continue;
    const NodeId to = services_.cluster.placement_of(group->id()).preferred_leader;
    if (is_due(*group, to) && transfer(*group, to)) ++begun;
  }
}

// A candidate that hears only the leader would depose it, and then lose the election.
bool LeaderBalancer::reaches_majority(const Group& group) const {
  return group.core().members().has_quorum(
      [this](NodeId node) { return node == services_.options.self || outbox_.connected(node); });
}

bool LeaderBalancer::is_due(const Group& group, NodeId to) const {
  const raft::Raft& core = group.core();
  if (!core.can_transfer_to(to) || group.would_lose_work()) return false;
  const raft::Progress& progress = core.progress().at(to);
  return progress.match >= core.commit() &&
         services_.options.tick * progress.can_lead_ticks >= services_.options.leader_balance;
}

void LeaderBalancer::hand_over_all() {
  stopping_ = true;
  std::vector<Group*> led;
  for (const auto& [id, group] : groups_) {
    group->set_willing_to_lead(false);
    if (group->core().role() == raft::Role::kLeader) led.push_back(group.get());
  }
  const Options& options = services_.options;
  const Instant deadline =
      after(services_.runtime.clock(), options.tick * options.election_ticks_max);
  std::map<NodeId, size_t> given;
  for (;;) {
    for (Group* group : led)
      hand_over(*group, given);
    // The successor may need this node's vote.
    const bool waits = std::ranges::any_of(led, [](const Group* group) {
      return group->core().transferee() != NodeId() || group->core().leader() == NodeId();
    });
    if (!waits || services_.runtime.clock().now() >= deadline) return;
    services_.runtime.sleep_for(kHandOverPoll).ignore();
  }
}

void LeaderBalancer::hand_over(Group& group, std::map<NodeId, size_t>& given) {
  const raft::Raft& core = group.core();
  if (core.transferee() != NodeId()) return;
  std::vector<NodeId> able;
  for (const auto& [peer, progress] : core.progress()) {
    if (core.can_transfer_to(peer) && outbox_.connected(peer)) able.push_back(peer);
  }
  if (able.empty()) return;
  const NodeId to = std::ranges::min(able, {}, [&](NodeId peer) {
    const bool behind = core.progress().at(peer).match < core.commit();
    return std::tuple(behind, given[peer]);
  });
  if (!transfer(group, to)) return;
  services_.runtime.probe("replica.handed_over");
  ++given[to];
}

bool LeaderBalancer::transfer(Group& group, NodeId to) {
  if (!group.transfer_leadership(to).ok()) return false;
  transfers_.Increment();
  return true;
}

}  // namespace drumlin::replica
