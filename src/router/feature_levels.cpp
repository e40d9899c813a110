#include "router/feature_levels.h"

#include <algorithm>

#include "shard/features.h"

namespace drumlin::router {

std::vector<NodeId> FeatureLevels::nodes() const {
  std::vector<NodeId> out = nodes_.peers();
  out.insert(out.begin(), nodes_.self());
  return out;
}

bool FeatureLevels::all_serve(uint32_t level) const {
  return std::ranges::all_of(nodes(), [&](NodeId node) { return local_.level_of(node) >= level; });
}

Status FeatureLevels::require(uint32_t level) const {
  for (const NodeId node : nodes()) {
    if (local_.level_of(node).value_or(level) >= level) continue;
    return {Code::kUnsupported, "node " + node.to_string() + " does not serve feature level " +
                                    std::to_string(level) + " (" +
                                    std::string(shard::kFeatures.at(level)) +
                                    "): upgrade it, or remove its setting cluster.features"};
  }
  return {};
}

}  // namespace drumlin::router
