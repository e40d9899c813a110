#include "sim/workload/backup_node.h"

#include <fmt/format.h>

#include <memory>

namespace drumlin::sim {

backup::Node backup_node(Runtime& runtime, Rng& rng, Cluster& cluster, const bool& stopped) {
  constexpr Duration kRetryTime = 5s;
  const auto connect = [&]() -> Result<std::unique_ptr<http::Client>> {
    if (stopped) return Status(Code::kAborted);
    http::ClientLimits limits;
    limits.connect_timeout = 300ms;
    const auto node = static_cast<uint32_t>(rng.between(1, cluster.nodes()));
    return std::make_unique<http::Client>(runtime, cluster.api(node), limits);
  };
  return {runtime, connect, fmt::format("{}:{}", kAccessKey, kSecretKey), kRetryTime};
}

}  // namespace drumlin::sim
