#include "sim/check/known_disks_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "membership/peer_disks.h"
#include "node/parts.h"

namespace drumlin::sim {
namespace {

constexpr uint64_t kMessagesPerLook = 17;

}  // namespace

KnownDisksChecker::KnownDisksChecker(const Plan& plan, Cluster& cluster) : cluster_(cluster) {
  if (plan.older_levels == 0) return;
  cluster.on_boot([this](uint32_t node) { owed_.try_emplace(node, known_to_all_but(node)); });
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    if (event.what == ReplicaEvent::What::kSending)
      sends(static_cast<uint32_t>(event.node.value()));
  });
}

void KnownDisksChecker::look_at(uint32_t node) {
  const node::Node::Parts& parts = cluster_.node(node)->parts();
  const membership::KnownDisks known = parts.peer_disks->known();
  Member& member = members_[node];
  member = {parts.identity.incarnation, {{node}}};
  for (const auto& [peer, seen] : known.present)
    member.records.insert({static_cast<uint32_t>(peer.value())});
  for (const auto& [peer, disks] : known.retired) {
    const auto number = static_cast<uint32_t>(peer.value());
    member.records.insert({number});
    for (const wal::Retired& disk : disks)
      member.records.insert({number, disk.incarnation});
  }
}

// Any member may be the one that the new disk learns from, unless it is known to be retired.
KnownDisksChecker::Records KnownDisksChecker::known_to_all_but(uint32_t node) const {
  std::optional<Records> common;
  for (const auto& each : members_) {
    const Record retirement{each.first, each.second.incarnation};
    const auto has_retired_it = [&](const auto& other) {
      return other.second.records.contains(retirement);
    };
    if (each.first == node || cluster_.was_removed(each.first) ||
        std::ranges::any_of(members_, has_retired_it)) {
      continue;
    }
    if (!common) common = each.second.records;
    std::erase_if(*common, [&](const Record& it) { return !each.second.records.contains(it); });
  }
  return common.value_or(Records());
}

void KnownDisksChecker::sends(uint32_t node) {
  if (!cluster_.takes_part(node)) return;
  const auto owed = owed_.extract(node);
  // Records that are seen late only make the check weaker.
  if (owed.empty() && ++messages_ % kMessagesPerLook != 0) return;
  look_at(node);
  const membership::PeerDisks& disks = *cluster_.node(node)->parts().peer_disks;
  const bool is_new = incarnations_.insert(members_[node].incarnation).second;
  if (owed.empty() || !is_new || disks.awaits_registry()) return;
  cluster_.verdict().evaluated("admission");
  // The records of a node are forgotten when it is removed.
  const Records still_known = known_to_all_but(node);
  for (const Record& record : owed.mapped()) {
    if (record.node == node || members_[node].records.contains(record) ||
        !still_known.contains(record) || !disks.is_member(NodeId(record.node))) {
      continue;
    }
    cluster_.verdict().safety(
        "admission",
        fmt::format("node {} takes part, but unlike all members it would accept {} of node {}",
                    node, record.retired != 0 ? "a retired disk" : "any disk", record.node));
  }
}

}  // namespace drumlin::sim
