#include "node/peer_set.h"

namespace drumlin::node {

void PeerSet::update(const std::vector<Member>& members, NodeId self, const MakePeer& make) {
  std::map<NodeId, rpc::Peer*> former = std::exchange(present_, {});
  for (const Member& member : members) {
    if (member.id == self) continue;
    const auto known = former.extract(member.id);
    rpc::Peer* const peer = known ? known.mapped() : owned_.emplace_back(make(member)).get();
    peer->set_endpoint(member.peer);
    present_.emplace(member.id, peer);
    if (started_ && !stopped_) peer->start();
  }
  for (const auto& [node, peer] : former)
    peer->stop();
}

void PeerSet::start() {
  started_ = true;
  for (const auto& [node, peer] : present_)
    peer->start();
}

void PeerSet::stop() {
  stopped_ = true;
  for (const auto& [node, peer] : present_)
    peer->stop();
}

std::vector<rpc::Peer*> PeerSet::all() const {
  std::vector<rpc::Peer*> out;
  out.reserve(present_.size());
  for (const auto& [node, peer] : present_)
    out.push_back(peer);
  return out;
}

rpc::Peer* PeerSet::find(NodeId node) const {
  const auto found = present_.find(node);
  return found == present_.end() ? nullptr : found->second;
}

}  // namespace drumlin::node
