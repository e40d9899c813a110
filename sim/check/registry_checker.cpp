#include "sim/check/registry_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"

namespace drumlin::sim {

RegistryChecker::RegistryChecker(World& world, const Plan& plan, Cluster& cluster,
                                 AppliedCommands& commands)
    : world_(world), cluster_(cluster) {
  if (!plan.changes_members()) return;
  for (const Fault& fault : plan.faults) {
    if (fault.kind == FaultKind::kReplicas && fault.b == 1) least_copies_ = 1;
  }
  commands.listen([this](const AppliedCommands::Entry& entry) { applied(entry); });
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    if (event.what == ReplicaEvent::What::kAppended) appended(event);
  });
  watch_copies();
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
  require(put->expected == version_,
          fmt::format("version {} replaces version {}, but was made from version {}",
                      put->next.version, version_, put->expected));
  version_ = put->next.version;
}

void RegistryChecker::appended(const ReplicaEvent& event) {
  for (const raft::Entry& entry : event.entries) {
    if (entry.kind != raft::EntryKind::kMembership) continue;
    const raft::Membership members = raft::Membership::decode(entry.data.view()).value();
    require(members.voters.size() >= std::min(members.outgoing.size(), least_copies_),
            fmt::format("shard {} gives up copies: {}", event.group.value(), to_string(members)));
  }
}

void RegistryChecker::watch_copies() {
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
