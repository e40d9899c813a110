// Asks other nodes at once, for an answer to an operator.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "node/node.h"

namespace drumlin::node {

// The answers of the peers that are `wanted`, or of all. Those that are not connected, or do not
// answer within two seconds, are left out. `kind` is one of replica/transport/wire.h. Yields.
std::map<NodeId, std::string> ask_peers(const Node::Parts& parts, uint8_t kind,
                                        const std::string& request,
                                        const std::function<bool(NodeId)>& wanted = {});

}  // namespace drumlin::node
