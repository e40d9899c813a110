#include "node/free_bytes.h"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>

namespace drumlin::node {

uint64_t free_bytes_of(std::string_view cluster) {
  const boost::json::value all = boost::json::parse(cluster);
  std::optional<uint64_t> per_shard;
  for (const boost::json::value& node : all.at("nodes").as_array()) {
    const auto replicas = node.at("replicas").to_number<uint64_t>();
    if (!node.at("up").as_bool() || replicas == 0) continue;
    const uint64_t own = node.at("free_bytes").to_number<uint64_t>() / replicas;
    per_shard = std::min(own, per_shard.value_or(own));
  }
  return per_shard.value_or(0) * all.at("shards").as_array().size();
}

}  // namespace drumlin::node
