// Explains why a node is not ready, and what to do about it: the answer of /health/ready.
#pragma once

#include <string>

#include "node/node.h"

namespace drumlin::node {

// Empty: the node is ready. Does not yield.
std::string why_not_ready(const Node::Parts& parts);
// The same, and also why shards could lose their majority if this node stopped now.
std::string why_not_expendable(const Node::Parts& parts);
inline constexpr Duration kPollInterval = 20ms;  // of those that wait for the node to start
// Runs Hooks::prepare and then Hooks::ready, unless the node stops. In a fiber of its own.
void become_ready(Node::Parts& parts);
// Says how many of this node's shards have no leader, and why: nodes are down, an operator must
// decide after a loss, or an election is in progress. Empty: none. Does not yield.
std::string why_shards_are_down(const Node::Parts& parts);

}  // namespace drumlin::node
