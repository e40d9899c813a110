// DiskHealth: decides from the state of the disk whether this node should lead.
//
//   a WAL write stalls   this node leads no shard: heartbeats do not prove that its disk works
//   a call hangs         after some seconds it is not ready, and leaves chunks to other replicas
//   the store stalls     it offers a shard whose entries wait to replicas whose stores work
//   room is lacking      it hands its shards to replicas that lack less, so that clients do not
//                        notice. If there are none it stays leader: a shard that refuses writes
//                        is better than one without a leader
// Nodes that lack room tell all others every 500 ms (kDiskFull). No call yields.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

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

  // Called with each tick of the Raft timers, and the groups that get it.
  void tick(std::span<Group* const> awake);
  // Whether a call to the system drive has not returned for seconds.
  bool hangs() const { return hangs_; }
  // kUnavailable if a request for a chunk should go to another replica, instead of hanging here.
  Status admit_chunk_request() const;
  void space_changed(Space::Level level);
  // A kDiskFull of `node`.
  void hear(NodeId node, std::string_view payload);
  // Whether a replica with more space is about to lead the shard. Until then a write is not refused
  // for lack of space: the router retries it with the new leader.
  bool hands_over(const Group& group);
  // False if replicas lack the room to commit more writes. A leader refuses them then, whatever its
  // own room: they would fill those disks, and stand in the way of deletes.
  bool majority_has_room(const Group& group) const;
  // The same for large bodies, which also need room on the data drives.
  bool majority_has_room_for_bodies(const Group& group) const;
  // Whether the system drive of this node or of a voter is short, and data drives could relieve it.
  bool lacks_room_for_small_bodies(const Group& group) const;

 private:
  // From better to worse. The numbers are sent.
  enum class Shortage : uint8_t { kNone = 0, kDataDrives = 1, kShort = 2, kFull = 3 };
  struct Report {
    Shortage shortage = Shortage::kNone;
    Instant until{};
  };
  // Counts the ticks in which something waits, and its measure of progress stays the same.
  class WaitCounter {
   public:
    uint32_t tick(bool waits, uint64_t progress) {
      const bool stands = std::exchange(progress_, progress) == progress;
      return ticks_ = waits && stands ? ticks_ + 1 : 0;
    }

   private:
    uint64_t progress_ = 0;
    uint32_t ticks_ = 0;
  };
  void update_shortage();
  Shortage shortage_of(NodeId node) const;
  bool can_take_over(const Group& group, NodeId voter) const;
  void watch_writes();
  void watch_calls();
  void watch_applies(std::span<Group* const> awake);
  bool store_stalls(GroupId group) const;
  void watch_space();
  bool others_can_lead(const Group& group);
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
  WaitCounter votes_;
  WaitCounter files_;
  bool hangs_ = false;
  // Of the shards whose entries wait for a job: the applied index, and its age in ticks.
  std::map<GroupId, std::pair<LogIndex, uint32_t>> jobs_;
  bool steps_down_ = false;  // the groups were told to step down
  Shortage shortage_ = Shortage::kNone;
  Instant worse_since_{};
  std::map<NodeId, Report> reports_;              // of other nodes
  std::map<GroupId, uint32_t> leaderless_ticks_;  // while room is lacking
  Instant reported_full_{};
};

}  // namespace drumlin::replica
