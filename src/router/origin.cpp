#include "router/origin.h"

#include <algorithm>

namespace drumlin::router {

bool is_connected(const Peers& peers, NodeId node, rpc::Lane lane) {
  const auto found = peers.find(node);
  return found != peers.end() && found->second->connected(lane);
}

Result<Blob> call_peer(const Peers& peers, NodeId node, uint8_t kind, Rope payload,
                       Instant deadline) {
  const auto found = peers.find(node);
  if (found == peers.end()) return Status(Code::kUnavailable, "the node is not known here");
  return found->second->call(kind, std::move(payload), deadline);
}

std::vector<NodeId> with_holders(std::vector<NodeId> voters, const std::set<NodeId>& holders) {
  for (const NodeId node : holders) {
    if (std::ranges::count(voters, node) == 0) voters.push_back(node);
  }
  return voters;
}

}  // namespace drumlin::router
