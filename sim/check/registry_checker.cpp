#include "sim/check/registry_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"
#include "placement/disks.h"
#include "sim/check/stored_bodies.h"

namespace drumlin::sim {
namespace {

bool has_step(const Plan& plan, std::string_view prefix) {
  return std::ranges::any_of(
      plan.history, [prefix](const std::string& step) { return step.starts_with(prefix); });
}

}  // namespace

RegistryChecker::RegistryChecker(World& world, const Plan& plan, Cluster& cluster,
                                 AppliedCommands& commands)
    : world_(world), plan_(plan), cluster_(cluster) {
  if (!plan.changes_members() && plan.history.empty() &&
      !(plan.has(FaultKind::kNewDisk) && plan.survivor == 0))
    return;
  if (has_step(plan, "replicas 1")) min_copies_ = 1;
  for (const Fault& fault : plan.faults) {
    if (fault.kind == FaultKind::kReplicas && fault.b == 1) min_copies_ = 1;
  }
  commands.listen([this](const AppliedCommands::Entry& entry) { applied(entry); });
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    if (event.what == ReplicaEvent::What::kAppended) appended(event);
  });
  // In a history, a node may go back to an older registry with another disk.
  if (plan.history.empty()) watch_copies();
}

void RegistryChecker::require(bool holds, const std::string& what) {
  cluster_.verdict().evaluated("registry");
  if (!holds) cluster_.verdict().safety("registry", what);
}

void RegistryChecker::applied(const AppliedCommands::Entry& entry) {
  const auto* const put = get_if<shard::PutRegistry>(&entry.command.payload);
  if (put == nullptr || shard::decode_reply(entry.reply).value().code != Code::kOk) return;
  // A repeated command gets its first reply.
  if (!written_.insert(put->next.bytes).second) return;
  // If salvage has lost the row, or found only an older one, a node writes it again from its own
  // copy of the registry. That copy must be the newest.
  const bool restores =
      plan_.damaged_bits != 0 && put->expected < version_ && put->next.version > version_;
  require(put->expected == version_ || restores,
          fmt::format("version {} replaces version {}, but was made from version {}",
                      put->next.version, version_, put->expected));
  version_ = put->next.version;
  auto next = placement::Registry::decode(put->next.bytes).value().nodes;
  for (const auto& [id, record] : nodes_) {
    if (!next.contains(id)) check_removal(id);
  }
  for (const auto& [id, record] : next) {
    if (record.disk == DiskId() || record.incarnation == 0) continue;
    const uint64_t first = disks_.try_emplace({id, record.disk}, record.incarnation).first->second;
    require(first == record.incarnation,
            fmt::format("two disks of node {} have the id {}", id.value(), record.disk.value()));
  }
  nodes_ = std::move(next);
}

void RegistryChecker::check_removal(NodeId node) {
  const auto asks = [node](const Fault& fault) {
    return fault.kind == FaultKind::kDrain && fault.a == node.value() && fault.b != 0;
  };
  const auto is_successor = [this, node](const auto& other) {
    return other.first > node && other.second.address == nodes_.at(node).address;
  };
  // AdvisedOperator also removes nodes on advice, and accepts losses.
  if (plan_.oracle != 0 || world_.chaos().probes().contains("sim.final_repair")) return;
  const bool displaced = std::ranges::any_of(nodes_, is_successor);
  if (displaced) world_.chaos().reached("sim.displaced_node_removed");
  require(displaced || has_step(plan_, "remove ") || std::ranges::any_of(plan_.faults, asks),
          fmt::format("node {} is removed, but no operator has asked for that", node.value()));
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    require(!cluster_.replicas_of(shard).contains(node),
            fmt::format("node {} is removed with a replica of shard {}", node.value(), shard));
    const auto bodies = ShardBodies::of(cluster_, shard);
    if (!bodies) continue;
    for (const auto& [number, body] : bodies->live) {
      const auto is_its = [node](const shard::Slot& slot) {
        return slot.holder.node == node.value();
      };
      require(!body.coded() || std::ranges::none_of(bodies->set_of(body).slots, is_its),
              fmt::format("node {} is removed with fragments of shard {}", node.value(), shard));
    }
  }
}

void RegistryChecker::appended(const ReplicaEvent& event) {
  for (const raft::Entry& entry : event.entries) {
    if (entry.kind != raft::EntryKind::kMembership) continue;
    const raft::Membership members = raft::Membership::decode(entry.data.view()).value();
    const auto is_retired = [&](NodeId node) {
      return placement::is_retired(cluster_.registry(), node, members.disk_of(node));
    };
    const auto retired = static_cast<size_t>(std::ranges::count_if(members.outgoing, is_retired));
    require(members.voters.size() >= std::min(members.outgoing.size() - retired, min_copies_),
            fmt::format("shard {} gives up copies: {}", event.group.value(), to_string(members)));
  }
}

void RegistryChecker::watch_copies() {
  if (!cluster_.is_observed()) return;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    if (!cluster_.life(node)) continue;
    const uint64_t now = cluster_.node(node)->parts().registry->get().version;
    const uint64_t before = std::exchange(copies_[node], now);
    require(now >= before,
            fmt::format("node {} goes back from version {} to {}", node, before, now));
  }
  world_.at(world_.now() + 20ms, [this] { watch_copies(); });
}

}  // namespace drumlin::sim
