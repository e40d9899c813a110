#include "sim/check/applied_commands.h"

namespace drumlin::sim {

AppliedCommands::AppliedCommands(Cluster& cluster, std::optional<GroupId> only)
    : cluster_(cluster) {
  cluster.replica_events().listen([this, only](const ReplicaEvent& event) {
    if (event.what == ReplicaEvent::What::kApplied && only.value_or(event.group) == event.group)
      applied(event.group, event.index);
  });
}

void AppliedCommands::applied(GroupId group, LogIndex index) {
  if (index <= published_[group]) return;
  published_[group] = index;
  const RaftChecker::Applied& entry = cluster_.raft().history(group).at(index);
  const auto command = shard::decode_command(entry.command);
  if (!command.ok()) return;  // a no-op
  for (const Listener& listener : listeners_)
    listener({group, index, *command, entry.reply});
}

}  // namespace drumlin::sim
