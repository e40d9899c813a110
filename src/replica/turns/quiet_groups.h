// QuietGroups: decides which groups of a node need a tick
// (docs/decisions/0116-quiet-shards-tick-slowly.md).
//
// A group is idle if it has had no work for a while, and its replica here lacks nothing. Instead of
// each heartbeat, a node sends each peer one roster of the idle groups that they share. A group is
// quiet while it is idle here and in a recent roster of each partner: the leader for a follower,
// all followers for a leader. A quiet group gets only every eleventh tick, so its heartbeats,
// timeouts and duties are that much slower.
//
// A roster only delays elections, so no safety of Raft depends on it. Without I/O and time.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"

namespace drumlin::replica {

class QuietGroups {
 public:
  static constexpr size_t kMaxGroups = 512;
  using Set = std::bitset<kMaxGroups>;

  // The idle groups that one node shares with another.
  struct Roster {
    Set leads;    // the receiver is a follower
    Set follows;  // the receiver is the leader
    bool operator==(const Roster&) const = default;

    std::string encode() const;
    static Result<Roster> decode(std::string_view bytes);
  };
  // What a group says of itself if it has no work.
  struct Idle {
    bool leads = false;
    std::vector<NodeId> partners;
    LogIndex last;  // a new entry counts as work, even if it is already applied
    bool operator==(const Idle&) const = default;
  };
  struct Timing {
    uint32_t heartbeat_ticks = 0;
    uint32_t election_ticks_min = 0;
    uint32_t idle_after_ticks = 0;  // without work
  };

  explicit QuietGroups(Timing timing) : timing_(timing) {}

  // Begins the next tick. Returns the quiet groups that had a turn since the last one: call note()
  // for these, and then plan().
  Set begin_tick();
  struct Plan {
    Set due;    // tick these, and call note() for each
    Set woken;  // of these, the ones that were quiet until now
  };
  Plan plan();
  // Nothing: the group has work.
  void note(size_t group, std::optional<Idle> idle);
  // What to send at the end of this tick.
  std::vector<std::pair<NodeId, Roster>> rosters();

  // The group has had a turn.
  void touch(size_t group) { touched_.set(group); }
  // Returns the groups that `from` leads, and that are not quiet here: for these, the roster takes
  // the place of a heartbeat.
  Set hear(NodeId from, const Roster& roster);

  uint64_t ticks() const { return ticks_; }
  // The interval, in ticks, at which a quiet group is ticked. It has no divisor in common with
  // heartbeat_ticks, so that some of these ticks send heartbeats.
  uint32_t slowdown() const { return (5 * timing_.heartbeat_ticks) + 1; }
  // The ticks before this one that have passed without a roster of the node, as far as they count.
  uint32_t silence_of(NodeId node) const;
  size_t count() const { return quiet_.count(); }

 private:
  struct GroupState {
    std::optional<Idle> idle;
    uint64_t since = 0;  // the tick from which `idle` has been the same
  };
  struct Peer {
    Roster ours;
    Roster theirs;
    uint64_t heard_at = 0;
    uint64_t send_until = 0;  // an empty roster is sent too, until the last other one has expired
  };
  uint32_t roster_life() const;
  void list(size_t group, bool listed);

  const Timing timing_;
  uint64_t ticks_ = 0;
  std::vector<GroupState> groups_;
  std::map<NodeId, Peer> peers_;
  Set idle_;
  Set quiet_;
  Set touched_;
};

}  // namespace drumlin::replica
