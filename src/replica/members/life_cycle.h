// LifeCycle: whether this node has a replica of a shard, and every way in which it loses one.
//
//   vacant    -> active      occupy(): the placement names this node
//   active    -> vacant      drop(): its removal is committed
//   active    -> set aside   follows(): the leader contradicts a committed entry
//   set aside -> active      give_up_copy(): an operator's command
//
// restart() makes it active from any stage. A vacant replica has no data, and ignores all messages.
// One that is set aside takes no part in the shard, and keeps all that it has.
//
// Invariants:
//   - State and log are deleted only with a proof of removal, or on an operator's command.
//   - While something is deleted, no message changes the replica, and nothing else deletes.
//   - The disk never has a state that is ahead of its log.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/concurrency/guarded.h"
#include "replica/services.h"
#include "replica/transport/wire.h"

namespace drumlin::shard {
struct Restart;
}

namespace drumlin::replica {

class Group;

// Makes the group's recorded loss agree with `damage`.
void store_bound(wal::Superblock& block, GroupId group, const raft::Damage& damage);

// A call yields only if it says so.
class LifeCycle {
 public:
  // The group's core and applier must exist.
  explicit LifeCycle(Group& group);

  // Whether this node is a member of the shard, as far as it knows.
  bool held() const;
  // Whether it is the only one.
  bool alone() const { return core_.is_member() && core_.members().all().size() == 1; }
  bool vacant() const { return stage_ == Stage::kVacant; }
  bool set_aside() const { return stage_ == Stage::kAside; }
  // The same for any reactor.
  bool set_aside_anywhere() const { return set_aside_for_readers_.get(); }
  // What this replica has lost and not got back: the place in the log, or why its state is wrong.
  // Empty: nothing. For reports only: a replica that a move fills or deletes has no state, but has
  // lost nothing.
  std::string loss() const;
  // Whether this replica has a state and has lost nothing. Check this before relying on its data.
  bool sound() const { return !core_.state_lost() && loss().empty(); }
  // Changes whenever the state is discarded: what was read or stored before may be gone.
  uint64_t states_discarded() const;

  // Whether the group takes messages, snapshots and chunks now. If so it is no longer vacant.
  bool occupy();
  // Whether the placement does not name this node, and no leader sends anything.
  bool seems_removed() const;
  // Since the start of this node.
  bool has_had_a_leader() const { return has_had_a_leader_; }
  // Deletes the replica's log and state, but not its chunks. Yields. False: `proof` does not prove
  // the removal, or the replica is still in use. `leader` has given the proof.
  bool drop(NodeId leader, const raft::CommittedMembers& proof);
  // Runs `erase`, which may yield, while no new replica can begin. kAborted: it is not vacant.
  Status while_vacant(const std::function<Status()>& erase);

  // Whether the message may be given to Group::step(). If it contradicts a committed entry (see
  // raft/contradiction.h), the copy is set aside.
  bool follows(const raft::Message& message);
  // The same check, and then Snapshots::receive(). Yields.
  Result<SnapshotReply> receive_snapshot(const SnapshotPart& part);
  // An entry that every later leader must have. Raft forgets it at a restart, so the node stores it
  // and calls remember_commit() after the next start.
  std::pair<LogIndex, Term> known_commit() const;
  void remember_commit(LogIndex index, Term term);

  // An operator's commands. They yield. kUnavailable: try again.

  // Deletes a copy that is set aside; the leader then fills the replica again. `erase_chunks`
  // deletes what is not part of the state.
  Status give_up_copy(const std::function<Status()>& erase_chunks);
  // The two steps of a restart (shard/recovery/restart.h), after the disks of a majority were
  // retired. kAborted: the shard has gone on by itself.
  Status apply_whole_log(Instant deadline);
  Status restart(const shard::Restart& order, Instant deadline);
  // See Raft::accept_loss(). Durable on return.
  Status accept_loss(raft::LogEnd newest = {});

  // For the group.

  // Whether the core may get this tick.
  bool tick();
  bool takes_ticks() const { return !set_aside() && !erasing_; }
  void heard_leader() {
    silent_ticks_ = 0;
    has_had_a_leader_ = true;
  }
  // The leader has restored the lost entries.
  void heal(uint64_t mark);
  // As raft::Output::passed_over.
  void report_full_election(const raft::Nodes& damaged);

 private:
  enum class Stage : uint8_t { kVacant, kActive, kAside };
  void enter(Stage next);
  void begin_erasing();
  void end_erasing();
  bool state_is_in_use() const;
  LogIndex committed_once() const;
  void set_copy_aside(LogIndex index);
  void record_loss(wal::Loss::Cause cause, const char* where);
  void forget_loss(uint64_t mark);

  Group& group_;
  Services& services_;
  const GroupId id_;
  raft::Raft& core_;
  observe::Counter& full_elections_;
  Stage stage_ = Stage::kActive;
  Guarded<bool> set_aside_for_readers_;
  bool restarting_ = false;
  bool erasing_ = false;  // stays set if the node stops meanwhile
  bool healing_ = false;
  bool has_had_a_leader_ = false;
  uint32_t silent_ticks_ = 0;  // since the last message of a leader, up to an election's timeout
  uint64_t drops_ = 0;
  LogIndex known_commit_;
};

}  // namespace drumlin::replica
