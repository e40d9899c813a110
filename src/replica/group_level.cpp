// Group: raises the feature level of a shard (shard/features.h).
#include <algorithm>

#include "replica/group.h"

namespace drumlin::replica {

void Group::raise_level() {
  if (stopped_ || core_->role() != raft::Role::kLeader) return;
  uint32_t common = services_.options.known_level;
  for (const auto& [node, progress] : core_->progress())
    common = std::min(common, services_.cluster.level_of(node).value_or(0));
  const bool proposed = level_raised_in_ == core_->term() && level_raised_to_ >= common;
  if (common <= applier_->level() || proposed) return;
  const shard::RaiseLevel raise{common, std::string(shard::kFeatures.at(common))};
  if (!propose_own(raise).ok()) return;
  level_raised_in_ = core_->term();
  level_raised_to_ = common;
  services_.runtime.probe("replica.level_raised");
}

Status Group::reached(uint32_t level) const {
  if (level <= applier_->level()) return {};
  if (level > shard::kNewestLevel)
    return {Code::kUnsupported, "this release does not know the command"};
  const std::string name = "feature level " + std::to_string(level) + " (" +
                           std::string(shard::kFeatures.at(level)) + ")";
  const auto lacks = [&](NodeId node) {
    return Status(Code::kUnsupported, "node " + node.to_string() + " does not serve " + name +
                                          ": upgrade it, or remove its setting cluster.features");
  };
  if (services_.options.known_level < level) return lacks(services_.options.self);
  for (const auto& [node, progress] : core_->progress()) {
    const auto known = services_.cluster.level_of(node);
    if (known && *known < level) return lacks(node);
  }
  return {Code::kUnavailable,
          "the shard has not reached " + name + " yet: it does once all of its nodes are up"};
}

}  // namespace drumlin::replica
