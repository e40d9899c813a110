// Inbox: passes the messages and requests of wire.h to the responsible part.
//
// Entries of other leaders are accepted only while the WAL and the disk have room for them. The
// leader sends dropped entries again after the answers to its heartbeats show the gap. Messages
// without entries are always accepted, because a slow or full disk must not cause elections.
//
// A full disk still accepts changes of members, deletes, and the entries that the shard cannot do
// without: those that a new leader must commit before it can serve reads, and the last ones before
// a leader began to refuse writes, which stand in the way of deletes.
#pragma once

#include "replica/chunks/older_levels/gate.h"
#include "replica/disk/catch_up.h"
#include "replica/disk/disk_health.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/transport/query_shards.h"
#include "replica/transport/requests.h"
#include "replica/turns/ticker.h"

namespace drumlin::replica {

class Inbox {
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
    Receipts& receipts;
    Ticker& ticker;
  };
  // Serves the requests from now on.
  explicit Inbox(const Parts& parts);

  // Does not yield.
  void on_message(NodeId from, uint8_t kind, Buffer payload);

 private:
  Group* find(GroupId group) const;
  void take_raft(NodeId from, const Blob& payload);
  void pass_on(Group& group, raft::Message message);
  void take_audited(NodeId from, std::string_view payload);
  void keep_required_entries(const Group& group, raft::Message& message) const;
  void drop_undecodable(NodeId from, const Status& why);
  Result<std::string> propose(NodeId from, ProposeRequest& request);
  Result<QueryReply> query(NodeId from, QueryRequest& request);
  Result<ShardAnswers> query_shards(NodeId from, const QueryShards& request);
  Result<SnapshotReply> take_snapshot(NodeId from, const SnapshotPart& part);
  Result<ConfirmedMembers> committed_members(uint32_t shard) const;
  // `asked`: how long the sender waits. Limited to this node's own request timeout.
  Instant deadline(Duration asked = kForever) const;

  static constexpr Duration kForever = Duration::max();
  Parts parts_;
  observe::Counter& appends_dropped_;
};

}  // namespace drumlin::replica
