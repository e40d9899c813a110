// Outbox: sends the messages of this node's groups to other nodes. The Raft messages of all groups
// in one turn share one frame per peer and lane. Heartbeats, votes and acknowledgements have a lane
// of their own, so that they never wait behind entries.
//
// Messages may be lost or arrive twice; Raft expects that. No call yields.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replica/services.h"
#include "replica/transport/wire.h"
#include "rpc/peer.h"

namespace drumlin::replica {

class Outbox {
 public:
  using Peers = std::map<NodeId, rpc::Peer*>;
  // `services` and the peers must outlive it. Peers: all other nodes of the cluster.
  Outbox(Services& services, Peers peers);
  // Messages to other nodes than these are dropped.
  void set_peers(Peers peers) { peers_ = std::move(peers); }

  // Takes the messages of a group's turn, and leaves `messages` empty.
  void post(GroupId group, std::vector<raft::Message>& messages);
  // Sends the posted messages.
  void flush();

  // Whether the control lane to the node is up.
  bool connected(NodeId node) const;

  // A message of another kind, on the control lane.
  void tell(NodeId to, uint8_t kind, std::string payload);
  void tell_all(uint8_t kind, const std::string& payload);

 private:
  struct Posted {
    std::vector<GroupMessage> control;
    std::vector<GroupMessage> bulk;
    size_t bulk_bytes = 0;
  };
  void send_frame(NodeId to, rpc::Lane lane, uint8_t kind, Rope payload);
  void send_late(NodeId to, rpc::Lane lane, uint8_t kind, const Rope& payload);
  void send_batches(NodeId to, rpc::Lane lane, uint8_t kind, std::vector<GroupMessage>& messages);
  void send_bulk(NodeId to, Posted& posted);

  // Only in simulation.
  struct DelayedFrame {
    NodeId to;
    rpc::Lane lane;
    uint8_t kind;
    Rope payload;
    Instant due;
  };

  Services& services_;
  Peers peers_;
  std::map<NodeId, Posted> posted_;
  std::optional<DelayedFrame> late_;
  observe::Counter& messages_sent_;
  observe::Counter& frames_sent_;
  observe::Counter& entries_sent_;
  observe::Counter& frames_dropped_;
};

}  // namespace drumlin::replica
