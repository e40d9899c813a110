#include "node/views/ask_peers.h"

#include "node/parts.h"
#include "runtime/fan_out.h"

namespace drumlin::node {

std::map<NodeId, std::string> ask_peers(const Node::Parts& parts, uint8_t kind,
                                        const std::string& request,
                                        const std::function<bool(NodeId)>& wanted) {
  std::vector<rpc::Peer*> peers = parts.peers.all();
  std::erase_if(peers, [&](const rpc::Peer* peer) {
    return !peer->connected(rpc::Lane::kControl) || (wanted && !wanted(peer->node()));
  });
  const Instant deadline = after(parts.runtime.clock(), 2s);
  const auto answers =
      results_of(parts.runtime, "ask peers", peers.size(), peers.size(),
                 [peers, kind, request, deadline](size_t i) {
                   return peers[i]->call(kind, Rope(std::string(request)), deadline);
                 });
  std::map<NodeId, std::string> out;
  for (size_t i = 0; i < peers.size(); ++i) {
    if (answers[i].ok()) out.emplace(peers[i]->node(), answers[i]->view());
  }
  return out;
}

}  // namespace drumlin::node
