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

bool FeatureLevels::all_serve_or_have_reached(uint32_t level, uint32_t shards) const {
  return std::ranges::all_of(nodes(), [&](NodeId node) {
    if (const auto served = local_.level_of(node)) return *served >= level;
    bool has_replica = false;
    for (uint32_t shard = 0; shard < shards; ++shard) {
      if (!local_.holders(shard).contains(node)) continue;
      if (!local_.holds(shard) || local_.shard_level(shard) < level) return false;
      has_replica = true;
    }
    return has_replica;
  });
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
