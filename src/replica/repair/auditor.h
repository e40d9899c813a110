// Auditor: compares this replica's state with that of the others, through the log, and replaces a
// wrong state. It runs the protocol that audit.h describes.
//
// A replica whose state differs from the majority's serves no reads or writes from then on; it
// still votes and takes entries. It discards its state and applies the whole log again. If the log
// was truncated, or leads to a wrong state again, the leader sends a snapshot.
#pragma once

#include <functional>

#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/repair/audit.h"
#include "replica/services.h"
#include "replica/snapshots/snapshots.h"

namespace drumlin::replica {

class Auditor {
 public:
  // Appends a command of the group itself. Only on the leader; does not yield.
  using Propose = std::function<Result<raft::Proposed>(shard::Payload command)>;
  // `readers` are calls that wait for entries to be applied. All arguments must outlive the Auditor
  // and the fibers that it starts.
  Auditor(Services& services, Loop& loop, GroupId group, raft::Raft& core, Applier& applier,
          Snapshots& snapshots, WaitQueue& readers, Propose propose);

  // None of these yields.

  // Called with each tick while the disk has room: asks when an audit is due, or begins to replace
  // a wrong state.
  void tick();
  void became_leader();
  void lost_leadership() { audit_.resign(); }
  // The question at entry `index` was applied on this replica.
  void applied(LogIndex index, const shard::Audit& question);
  // The answer of another replica.
  void hear(NodeId from, LogIndex index, uint64_t hash);
  // The state was replaced by a snapshot.
  void snapshot_installed();
  // The state is about to be deleted, because the replica was removed.
  void state_dropped();
  bool rebuilding() const { return rebuilding_; }
  void stop() { stopped_ = true; }

  // The state was found to be wrong and is not replaced yet.
  bool state_is_wrong() const;
  // Changes whenever the state is discarded: an answer read from a discarded state must not be
  // sent.
  uint64_t states_given_up() const { return states_given_up_; }

 private:
  bool is_due() const;
  void ask();
  void judge(NodeId voter, LogIndex index, uint64_t hash);
  void give_up_state(LogIndex index, const shard::Audit& verdict, uint64_t own);
  void rebuild();

  Services& services_;
  Loop& loop_;
  const GroupId group_;
  raft::Raft& core_;
  Applier& applier_;
  Snapshots& snapshots_;
  WaitQueue& readers_;
  const Propose propose_;
  Audit audit_;
  raft::Nodes asked_;  // the members at the last question
  Instant next_ = kNever;
  bool asked_early_ = false;  // the last question was asked before it was due
  // The entry by which the state was last found to be wrong. Earlier verdicts are ignored: the log
  // is applied again and contains them.
  LogIndex wrong_at_;
  uint64_t states_given_up_ = 0;
  bool rebuilding_ = false;
  bool applied_again_ = false;  // the state was wrong, and has been restored from the log
  bool stopped_ = false;
  observe::Counter& agreed_;
  observe::Counter& diverged_;
  observe::Counter& undecided_;
};

}  // namespace drumlin::replica
