// DiskHealth: decides from the state of the disk whether this node should lead.
//
//   a WAL write stalls   this node leads no shard: heartbeats do not prove that its disk works
//   space is short       it hands its shards to replicas with more space, so that clients do not
//                        notice. If there are none it stays leader: a shard that refuses writes
//                        is better than one without a leader
//
// Nodes that are short of space tell all others every 500 ms (kDiskFull). No call yields.
#pragma once

#include <map>
#include <optional>

#include "replica/disk/compaction.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/transport/outbox.h"

namespace drumlin::replica {

class DiskHealth {
 public:
  // All arguments must outlive it.
  DiskHealth(Services& services, const Groups& groups, Outbox& outbox, Space& space,
             Compaction& compaction)
      : services_(services),
        groups_(groups),
        outbox_(outbox),
        space_(space),
        compaction_(compaction) {}

  // Called with each tick of the Raft timers.
  void tick();
  void space_changed(Space::Level level);
  // `node` has reported that its disk is short of space.
  void peer_is_full(NodeId node);
  // Whether a replica with more space is about to lead the shard. Until then a write is not refused
  // for lack of space: the router retries it with the new leader.
  bool hands_over(const Group& group) const;

 private:
  void watch_writes();
  void watch_space();
  bool others_can_lead(const Group& group);
  bool is_full(NodeId node) const;
  void report_full();

  Services& services_;
  const Groups& groups_;
  Outbox& outbox_;
  Space& space_;
  Compaction& compaction_;
  // The WAL write that was in progress at the last tick, and the number of ticks since it began.
  std::optional<Instant> write_seen_;
  uint32_t write_ticks_ = 0;
  bool stalled_ = false;
  bool steps_down_ = false;                       // the groups were told to step down
  std::optional<Instant> short_since_;            // when this disk became short of space
  std::map<NodeId, Instant> full_until_;          // other nodes that reported a full disk
  std::map<GroupId, uint32_t> leaderless_ticks_;  // while the disk is short of space
  Instant reported_full_{};
};

}  // namespace drumlin::replica
