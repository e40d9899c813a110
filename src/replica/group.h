// Group: one shard's replica on this node. A proposal passes through it in this order:
//
//   propose() -> Raft core -> WAL, other replicas -> committed, durable here -> applied -> answer
//
// A group acts only in its turn (driver.h), and every call runs on the reactor.
//
// A node has a Group for every shard of the cluster, from its start to its stop. Where it has no
// replica the group is vacant: it has no data and ignores all messages, until the shard's placement
// names this node. So replicas come and go while references to groups stay valid.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/guarded.h"
#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/disk/migrator.h"
#include "replica/group_log.h"
#include "replica/lock_wait_queue.h"
#include "replica/repair/auditor.h"
#include "replica/services.h"
#include "replica/snapshots/snapshots.h"
#include "replica/transport/wire.h"
#include "replica/waiters.h"
#include "replica/write_pause.h"

namespace drumlin::replica {

// wal::Loss::where of a copy that is set aside: see Group::follows().
inline constexpr const char* kSetAside =
    "its copy is set aside: the leader contradicts committed entries";

class Group {
 public:
  Group(Services& services, Loop& loop, GroupId id, std::unique_ptr<raft::Raft> core,
        std::unique_ptr<Applier> applier);
  ~Group();

  GroupId id() const { return id_; }
  const raft::Raft& core() const { return *core_; }
  LogIndex applied() const { return applier_->applied(); }
  Applier& applier() { return *applier_; }
  const LockWaitQueue& lock_waits() const { return lock_waits_; }

  // Leader only. Waits for transactions that have locked what the command changes, adds the log
  // time, appends the command, and yields until it is applied here.
  // Returns the shard's reply. kNotLeader, kExhausted, kAborted and kUnavailable: it was not
  // applied and never will be.
  // kOutcomeUnknown: it may still be applied.
  Result<std::string> propose(Buffer command, Instant deadline);
  // Leader only. Linearizable (ReadIndex). Yields. kNotLeader, kTimeout, and the errors of
  // Applier::query.
  Result<QueryReply> query(const QueryRequest& request, Instant deadline);

  // The number of calls that wait for an entry or the confirmation of a read.
  size_t waiting() const { return waiters_.size(); }

  // Whether a change of leader now would restart a snapshot, or a backup's attempt at a cut.
  bool would_lose_work() const { return snapshots_.sending() || pause_.active(); }
  // Whether no leader has been known since the start, or for longer than an election takes.
  bool is_down() const {
    return !set_aside_ && core_->leader() == NodeId() &&
           leaderless_ticks_ >= services_.options.election_ticks_min;
  }

  // Whether this node is a member of the shard, as far as it knows.
  bool held() const;
  // Whether this node has nothing of the shard, and takes no part in it.
  bool vacant() const { return vacant_; }
  // Whether this node is the only member.
  bool alone() const;
  // Changes whenever the state is discarded: what was read or stored before may be gone.
  uint64_t states_discarded() const { return auditor_.states_given_up() + drops_; }

  // None of the following yields unless it says so.

  // Whether the group takes messages, snapshots and chunks now. If so it is no longer vacant.
  bool occupy();
  // Called with each tick: a leader takes the next step towards the shard's target.
  // `has_all_bodies`: whether this node could do without the other replicas.
  void move_to_target(bool has_all_bodies);
  // Whether the placement does not name this node, and no leader sends anything.
  bool seems_removed() const;
  // Deletes the replica's log and state, but not its chunks. It is vacant afterwards. Yields.
  // False: `proof` does not prove the removal, or the replica is still in use.
  bool drop(const raft::CommittedMembers& proof);
  // Runs `erase`, which may yield, while no new replica can begin. kAborted: it is not vacant.
  Status while_vacant(const std::function<Status()>& erase);

  // Whether the message may be given to step(). If it contradicts a committed entry (see
  // raft/contradiction.h), the copy is set aside: it takes no part in the shard, and nothing of it is
  // deleted, until an operator gives it up.
  bool follows(const raft::Message& message);
  bool set_aside() const { return set_aside_; }
  // The same for any reactor.
  bool set_aside_anywhere() const { return set_aside_for_readers_.get(); }
  // An entry that every later leader must have. Raft forgets it at a restart, so the node stores it
  // and calls remember_commit() after the next start.
  std::pair<LogIndex, Term> known_commit() const;
  void remember_commit(LogIndex index, Term term);
  // Deletes a copy that is set aside; the leader then fills the replica again. `erase_chunks`
  // deletes what is not part of the state. Yields. kUnavailable: try again.
  Status give_up_copy(const std::function<Status()>& erase_chunks);
  // The two steps of a restart (shard/recovery/restart.h), after the disks of a majority were
  // retired. They yield. kAborted: the shard has gone on by itself. kUnavailable: try again.
  Status apply_whole_log(Instant deadline);
  Status restart(const shard::Restart& order, Instant deadline);

  void tick();
  // Called with each tick while the disk has room. As Auditor::tick() and Auditor::hear().
  void audit() { auditor_.tick(); }
  void hear(NodeId from, LogIndex index, uint64_t hash) { auditor_.hear(from, index, hash); }
  // Called with each tick: a leader corrects the shard's date if it has been in the future for a
  // while.
  void correct_time();
  // Called with each tick: a leader has objects deleted whose time to live is over.
  void expire_objects();
  // Called with each tick: a leader raises the shard's feature level (shard/features.h) once all
  // its replicas support a higher one.
  void raise_level();
  // OK if the shard has reached the level. kUnavailable: it will, if all nodes are up;
  // kUnsupported: a node must be upgraded first.
  Status reached(uint32_t level) const;
  // As Migrator's.
  Migrator& migrator() { return migrator_; }
  // As raft::Raft's.
  void set_disk_stalled(bool stalled);
  void set_willing_to_lead(bool willing) { core_->set_willing_to_lead(willing); }
  void set_cache_bytes(size_t bytes) { core_->set_cache_bytes(bytes); }
  Status transfer_leadership(NodeId to);
  void step(raft::Message message);
  // The entries of `append` are durable in the WAL.
  void appended(uint64_t append, LogIndex last, Term term);
  void voted(Term term, NodeId vote);
  // Runs one turn: does all work that the core requests, puts messages into `out`, and applies
  // entries.
  void pump(std::vector<raft::Message>& out) {
    take_output(out);
    apply_committed();
  }
  // The same without applying entries. A whole turn must follow.
  void take_output(std::vector<raft::Message>& out);
  // Whether a turn would do anything. Then one must be scheduled.
  bool has_work() const;
  // The log may be truncated up to `index`, which is durable in the kv: see Raft::compact().
  // Entries that a follower still needs stay, unless `pressed`.
  void compact(LogIndex index, bool pressed);
  // As GroupLog::rewrite(). Yields.
  void rewrite_log() { log_.rewrite(); }
  // As GroupLog::read(). Yields.
  Result<std::vector<raft::Entry>> read_log(LogIndex first, LogIndex last, size_t max_bytes) {
    return log_.read(first, last, max_bytes);
  }
  // As Snapshots::receive(). Yields.
  Result<SnapshotReply> receive_snapshot(const SnapshotPart& part);
  // As Snapshots::sweep(). Yields.
  void sweep_snapshots(bool room) { snapshots_.sweep(room); }
  // What this replica has lost and not got back: the place in the log, or why its state is wrong.
  // Empty: nothing.
  std::string loss() const;
  // An operator accepts the loss: see Raft::accept_loss(). Durable on return; yields.
  Status accept_loss();
  // Fails all waiting calls. After that the group takes no more calls.
  void stop();

 private:
  Result<std::string> propose_once(Buffer command, Instant deadline, Blob& sent);
  Result<raft::Proposed> propose_own(shard::Payload command);
  WallTime stamp() const;
  void hurry();
  bool expiry_is_due(Duration late_by = {}) const;
  Result<LogIndex> read_barrier(const QueryRequest& request, Instant deadline);
  Result<QueryReply> query_confirmed(const QueryRequest& request, Instant deadline);
  Result<QueryReply> query_feed(const QueryRequest& request, Instant deadline);
  void tell_of_events();
  void count_uncommitted();
  void finish_reads(const raft::Output& output);
  void role_changed();
  void snapshot_installed(LogIndex index, Term term);
  void heal(uint64_t mark);
  void forget_loss(uint64_t mark);
  void record_loss(const char* where);
  LogIndex committed_once() const;
  void set_copy_aside(LogIndex index);
  void mark_set_aside(bool set_aside);
  bool state_is_in_use() const;
  Status next_change(const raft::Membership& target, bool has_all_bodies);
  bool is_ready(NodeId node) const;
  void stand_still(const Status& why);
  LogIndex may_apply() const;
  void apply_committed();
  void apply_slowly();
  std::vector<raft::Entry> next_entries();
  void count_changes();
  void finish_apply(const raft::Entry& entry, const std::string& reply);
  void tell_bodies(const raft::Entry& entry);

  Services& services_;
  Loop& loop_;
  const GroupId id_;
  std::unique_ptr<raft::Raft> core_;
  std::unique_ptr<Applier> applier_;
  const LogIndex recovered_;  // the last entry on disk at the start
  GroupLog log_;
  Snapshots snapshots_;
  Waiters waiters_;
  LockWaitQueue lock_waits_;
  WritePause pause_;
  WaitQueue applied_;  // readers wait here for applied() to advance
  observe::Counter& objects_written_;
  observe::Counter& objects_deleted_;
  Auditor auditor_;
  Migrator migrator_;
  size_t counted_uncommitted_ = 0;  // this group's part of Services::uncommitted_bytes
  bool applying_slowly_ = false;
  std::set<NodeId> to_tell_;      // of the next event of a feed: see shard::ReadFeed::tell
  LogIndex expiring_;             // the last command of expire_objects() in this term
  Instant ahead_since_ = kNever;  // since when the shard's date is ahead of the clocks
  Term level_raised_in_;          // the last term in which this leader proposed a higher level...
  uint32_t level_raised_to_ = 0;  // ...and which one
  uint32_t leaderless_ticks_ = services_.options.election_ticks_min;  // in a row, up to that limit
  uint32_t silent_ticks_ = 0;  // since the last message of a leader, up to the same limit
  uint64_t drops_ = 0;
  LogIndex known_commit_;
  bool set_aside_ = false;
  Guarded<bool> set_aside_for_readers_;
  bool vacant_ = false;
  bool dropping_ = false;
  bool healing_ = false;
  bool was_leader_ = false;
  Instant lost_leadership_ = kNever;
  bool stopped_ = false;
};

using Groups = std::map<GroupId, std::unique_ptr<Group>>;

}  // namespace drumlin::replica
