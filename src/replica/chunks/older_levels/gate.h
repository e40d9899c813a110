// Gate: keeps entries and snapshots from this replica until their chunks are durable here. It is
// for shards below the feature level kReceipts, whose leaders may take a current log for a complete
// replica, and may not ask for receipts. It is frozen.
//
// To the Raft core it looks like a slow network: earlier entries pass, these arrive later, or are
// dropped and sent again by the leader.
//
// A voter without room for a body takes its entry all the same, after the other replicas. Otherwise
// it would never get the deletions that follow. It fetches the body later. So does a replica whose
// leader has lost the body, if no other replica sends it in time.
#pragma once

#include <set>

#include "replica/group.h"
#include "replica/repair/repair.h"

namespace drumlin::replica {

class Gate {
 public:
  // All arguments must outlive it and the fibers that it starts.
  Gate(Services& services, Chunks& chunks, Repair& repair)
      : services_(services), chunks_(chunks), repair_(repair) {}

  bool applies_to(const Group& group) const;
  // Passes the message to the group: at once, or in two parts, the second when its chunks are here.
  // Does not yield.
  void step(Group& group, raft::Message message);
  // Yields. kExhausted: the sender must send the part again.
  Status await_bodies_of(const Group& group, const SnapshotPart& part);

 private:
  size_t first_lacking(const Group& group, const raft::Message& message) const;
  bool fetch(const Group& group, const raft::Entry& entry, LogIndex commit, Instant deadline);
  void hold(Group& group, raft::Message message);

  Services& services_;
  Chunks& chunks_;
  Repair& repair_;
  std::set<GroupId> waiting_;  // each has at most one message waiting
};

}  // namespace drumlin::replica
