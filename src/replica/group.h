// Group: one shard's replica on this node. A proposal passes through it in this order:
//
//   propose() -> Raft core -> WAL, other replicas -> committed, durable here -> applied -> answer
//
// A group acts only in its turn (turns/driver.h), and every call runs on the reactor.
//
// A node has a Group for every shard of the cluster, from its start to its stop. So replicas come
// and go (members/life_cycle.h) while references to groups stay valid.
//
// Invariants:
//   - An entry is applied only if it is committed and durable here, and in order. So the state is
//     never ahead of the log, also after a crash.
//   - A proposal gets the reply of its own entry, or an error that says whether it may be applied.
//   - A read is answered from a state that has reached its read index, and was not discarded since.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/cut/cut_participant.h"
#include "replica/disk/migrator.h"
#include "replica/group_log.h"
#include "replica/leader_duties.h"
#include "replica/lock_wait_queue.h"
#include "replica/members/life_cycle.h"
#include "replica/repair/auditor.h"
#include "replica/services.h"
#include "replica/snapshots/snapshots.h"
#include "replica/transport/wire.h"
#include "replica/waiters.h"
#include "replica/write_pause.h"

namespace drumlin::replica {

class Group {
 public:
  Group(Services& services, Loop& loop, GroupId id, std::unique_ptr<raft::Raft> core,
        std::unique_ptr<Applier> applier);
  ~Group();

  GroupId id() const { return id_; }
  const raft::Raft& core() const { return *core_; }
  void set_disk(DiskId disk) { core_->set_disk(disk); }
  LogIndex applied() const { return applier_->applied(); }
  Applier& applier() { return *applier_; }
  const LockWaitQueue& lock_waits() const { return lock_waits_; }
  LifeCycle& life() { return life_; }
  const LifeCycle& life() const { return life_; }
  GroupLog& log() { return log_; }
  Snapshots& snapshots() { return snapshots_; }
  Auditor& auditor() { return auditor_; }
  Migrator& migrator() { return migrator_; }
  CutParticipant& cuts() { return cuts_; }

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

  // Whether a change of leader now would restart a snapshot, or an attempt at a cut.
  bool would_lose_work() const { return snapshots_.sending() || pause_.active(); }
  // Whether no leader has been known since the start, or for longer than an election takes.
  bool is_down() const {
    return !life_.set_aside() && core_->leader() == NodeId() &&
           leaderless_ticks_ >= services_.options.election_ticks_min;
  }

  // None of the following yields.

  // Whether ticks may come slowly, because no work is under way or due `within` that time.
  bool is_idle(Duration within) const;
  // These two are as raft::Raft's.
  void tick(uint64_t number);
  void heard_of_leader(NodeId leader, uint32_t ticks_ago) {
    core_->heard_of_leader(leader, ticks_ago);
  }
  // Called with each tick: runs those of leader_duties.h.
  void run_duties();
  // The earliest that the time can be: see time/time_bounds.h.
  WallTime earliest_time() const { return entry_clock_.earliest(); }
  // As raft::Raft's.
  void set_disk_stalled(bool stalled);
  void set_willing_to_lead(bool willing) { core_->set_willing_to_lead(willing); }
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
  // Its two halves.
  void take_output(std::vector<raft::Message>& out);
  void apply_committed();
  // How many entries a turn could apply.
  uint64_t entries_to_apply() const;
  // Instead of applying entries in a turn: see ApplyWorker. Nothing: the next entry needs a turn.
  std::optional<Applier::Run> begin_run();
  void end_run(Applier::Run& run);
  // Whether a turn would do anything. Then one must be scheduled.
  bool has_work() const;
  // The log may be truncated up to `index`, which is durable in the kv: see Raft::compact().
  // Entries that a follower still needs stay, unless `pressed`.
  void compact(LogIndex index, bool pressed);
  // Fails all waiting calls. After that the group takes no more calls.
  void stop();

 private:
  friend class LifeCycle;  // it discards and replaces the parts

  Status await_counted_stop(Instant deadline);
  Result<std::string> propose_once(Buffer command, Instant deadline, Blob& sent);
  Result<raft::Proposed> propose_own(shard::Payload command);
  LedShard led_shard();
  void hurry();
  Result<LogIndex> read_barrier(const QueryRequest& request, Instant deadline);
  Result<QueryReply> query_confirmed(const QueryRequest& request, Instant deadline);
  bool is_instant_ahead() const;
  Result<QueryReply> answer(const QueryRequest& request, Instant deadline, PackedReads& packed);
  Result<QueryReply> query_feed(const QueryRequest& request, Instant deadline);
  void tell_of_events();
  void count_uncommitted();
  void note_missing_bodies();
  void finish_reads(const raft::Output& output);
  void role_changed();
  void snapshot_installed(LogIndex index, Term term);
  void stand_still(const Status& why);
  LogIndex may_apply() const;
  void apply_slowly();
  std::vector<raft::Entry> next_entries();
  void count_changes(const Applier::Effects& effects);
  void finish_apply(const raft::Entry& entry, const std::string& reply,
                    const Applier::Effects& effects);
  void tell_bodies(const raft::Entry& entry, const Applier::Effects& effects);

  Services& services_;
  Loop& loop_;
  const GroupId id_;
  std::unique_ptr<raft::Raft> core_;
  std::unique_ptr<Applier> applier_;
  const LogIndex recovered_;  // the last entry on disk at the start
  LogIndex reported_commit_;  // as of the core's last output
  // Not dropped: the leader of an idle shard would not ask again.
  std::vector<raft::Message> held_replies_;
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
  CutParticipant cuts_;
  LifeCycle life_;
  LevelRaiser level_raiser_{led_shard()};
  Mover mover_{led_shard(), level_raiser_};
  DateCorrector date_corrector_{led_shard()};
  EntryClock entry_clock_{led_shard()};
  Expirer expirer_{led_shard(), entry_clock_};
  size_t counted_uncommitted_ = 0;  // this group's part of Services::uncommitted_bytes
  bool applying_slowly_ = false;    // in a job, or in a run
  std::set<NodeId> to_tell_;        // of the next event of a feed: see shard::ReadFeed::tell
  uint32_t leaderless_ticks_ = services_.options.election_ticks_min;  // in a row, up to that limit
  bool was_leader_ = false;
  Instant lost_leadership_ = kNever;
  bool stopped_ = false;
};

using Groups = std::map<GroupId, std::unique_ptr<Group>>;

}  // namespace drumlin::replica
