#include "router/feature_levels.h"

#include <algorithm>

#include "shard/features.h"

namespace drumlin::router {

FeatureLevels::FeatureLevels(const replica::LocalReplicas& local, NodeId self, const Peers& peers)
    : local_(local), nodes_{self} {
  for (const auto& [node, peer] : peers)
    nodes_.push_back(node);
}

bool FeatureLevels::all_serve(uint32_t level) const {
  return std::ranges::all_of(nodes_, [&](NodeId node) { return local_.level_of(node) >= level; });
}

Status FeatureLevels::require_capture() const {
  for (const NodeId node : nodes_) {
    if (local_.level_of(node).value_or(shard::kCapture) >= shard::kCapture) continue;
    return {Code::kUnsupported, "node " + node.to_string() +
                                    " does not serve feature level 8 (consumers, indexes and "
                                    "backups): upgrade it, or remove its setting cluster.features"};
  }
  return {};
}

}  // namespace drumlin::router
