// AppliedCommands: passes each command in the shards' logs to checkers, once, when the first
// replica applies it. No node can know the result before that, so commands of different shards
// arrive in causal order.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "shard/command.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class AppliedCommands {
 public:
  struct Entry {
    GroupId group;
    LogIndex index;
    const shard::Command& command;
    const std::string& reply;  // encoded
  };
  using Listener = std::function<void(const Entry&)>;

  // `cluster` must outlive this object. `only`: the commands of other shards are left out.
  explicit AppliedCommands(Cluster& cluster, std::optional<GroupId> only = std::nullopt);
  void listen(Listener listener) { listeners_.push_back(std::move(listener)); }

 private:
  void applied(GroupId group, LogIndex index);

  Cluster& cluster_;
  std::vector<Listener> listeners_;
  std::map<GroupId, LogIndex> published_;  // last index passed to the listeners
};

}  // namespace drumlin::sim
