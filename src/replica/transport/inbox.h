// Inbox: decodes messages and requests of other nodes, and passes them to the responsible part.
// Kinds and payloads are in wire.h.
//
// Entries of other leaders are accepted only while the WAL and the disk have room for them. The
// leader sends dropped entries again after the answers to its heartbeats show the gap. Messages
// without entries are always accepted, because a slow or full disk must not cause elections.
//
// A full disk still accepts changes of members, deletes, and the entries that the shard cannot do
// without: those that a new leader must commit before it can serve reads, and the last ones before
// a leader began to refuse writes, which stand in the way of deletes.
#pragma once

#include <string>

#include "replica/chunks/gate.h"
#include "replica/disk/catch_up.h"
#include "replica/disk/disk_health.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/transport/requests.h"
#include "rpc/server.h"

namespace drumlin::replica {

class Inbox final : public rpc::Handler {
 public:
  // All parts must outlive it.
  struct Parts {
    Services& services;
    const Groups& groups;
    Requests& requests;
    Gate& gate;
    Space& space;
    DiskHealth& health;
    CatchUp& catch_up;
    Chunks& chunks;
    Repair& repair;
  };
  explicit Inbox(const Parts& parts);

  // Does not yield.
  void on_message(NodeId from, uint8_t kind, Buffer payload) override;
  // Yields.
  Result<Rope> on_request(NodeId from, uint8_t kind, Buffer payload) override;

 private:
  Group* find(GroupId group) const;
  void take_raft(NodeId from, const Blob& payload);
  void take_audited(NodeId from, std::string_view payload);
  void keep_required_entries(const Group& group, raft::Message& message) const;
  void drop_undecodable(NodeId from, const Status& why);
  Result<Rope> propose(Buffer payload);
  Result<Rope> query(NodeId from, std::string_view payload);
  Result<Rope> take_snapshot(NodeId from, std::string_view payload);
  Result<Rope> store_chunk(const Blob& payload);
  Result<Rope> finish_body(std::string_view payload);
  Result<Rope> read_chunk(std::string_view payload);
  Result<Rope> read_row(std::string_view payload);
  Result<Rope> committed_members(std::string_view payload) const;
  // `asked`: how long the sender waits. Limited to this node's own request timeout.
  Instant deadline(Duration asked = kForever) const;

  static constexpr Duration kForever = Duration::max();
  Parts parts_;
  observe::Counter& appends_dropped_;
};

}  // namespace drumlin::replica
