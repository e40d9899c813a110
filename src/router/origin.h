// How the router identifies its own node and reaches the others.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "base/strong_id.h"
#include "rpc/channel.h"

namespace drumlin::router {

// Identifies the writes of this node since its start: sessions are (node, boot).
struct Origin {
  NodeId node;
  uint64_t boot = 0;
};

// All other nodes of the cluster.
// It changes at any wait; the channels stay valid.
using Peers = std::map<NodeId, rpc::Channel*>;

// As rpc::Channel's. A node that is not among `peers`, because it is new or was removed, is never
// connected.
bool is_connected(const Peers& peers, NodeId node, rpc::Lane lane);
Result<Blob> call_peer(const Peers& peers, NodeId node, uint8_t kind, Rope payload,
                       Instant deadline);

// The nodes to ask about a shard: its voters, and then those that are getting or losing a replica.
std::vector<NodeId> with_holders(std::vector<NodeId> voters, const std::set<NodeId>& holders);

}  // namespace drumlin::router
