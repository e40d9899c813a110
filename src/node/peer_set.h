// PeerSet: the connections to the other nodes of the cluster, which may join and leave.
//
// The Peer of a node that has left is stopped, but lives as long as the set. So a fiber may keep a
// pointer across a wait.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>
#include "node/config/config.h"
#include "rpc/peer.h"

namespace drumlin::node {

// No call yields.
class PeerSet {
 public:
  using MakePeer = std::function<std::unique_ptr<rpc::Peer>(const Member&)>;

  // From now on the peers are `members`, without `self`.
  void update(const std::vector<Member>& members, NodeId self, const MakePeer& make);
  // Each applies to later peers too.
  void start();
  void stop();

  std::vector<rpc::Peer*> all() const;
  rpc::Peer* find(NodeId node) const;  // null: it is no peer
  // Changes at any wait.
  const std::map<NodeId, rpc::Peer*>& by_id() const { return present_; }

 private:
  std::vector<std::unique_ptr<rpc::Peer>> owned_;
  std::map<NodeId, rpc::Peer*> present_;
  bool started_ = false;
  bool stopped_ = false;
};

}  // namespace drumlin::node
