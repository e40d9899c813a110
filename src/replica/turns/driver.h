// Driver: runs one turn of every group that has work, then sends the messages of all of them.
//
//   raft output -> hard-state file, WAL, network -> durable? -> raft -> commit -> apply -> answer
//
// Messages, ticks and disk completions only mark a group; its next step happens in its turn. One
// fiber runs all turns, and never waits for the disk or the network. No client waits for a follower
// to apply an entry, so followers do that some milliseconds later, many entries in a row.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "replica/group.h"
#include "replica/transport/outbox.h"
#include "replica/turns/apply_worker.h"

namespace drumlin::replica {

class Driver {
 public:
  // Both must outlive it.
  Driver(Services& services, Outbox& outbox);

  // Schedules a turn of the group. Does not yield.
  void wake(Group& group);
  // Schedules one for the next time that any group appends to the log, but within a millisecond.
  // The group's entries then share frames and a sync with those. Does not yield.
  void wake_soon(Group& group);
  // Whether a turn is scheduled or in progress.
  bool has_turn(GroupId group) const {
    return (group.value() < is_woken_.size() && is_woken_[group.value()]) ||
           deferred_.contains(group) || soon_.contains(group) || worker_.will_wake(group) ||
           std::ranges::any_of(turn_, [&](const Group* each) { return each->id() == group; });
  }
  // `append` of the group is in the WAL at `lsn`; calls Group::appended() once it is durable. Does
  // not yield.
  void await_append(Group& group, Lsn lsn, uint64_t append, LogIndex last, Term term);
  // The WAL is durable up to `lsn`. Does not yield.
  void wal_durable(Lsn lsn);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

 private:
  struct Append {
    Lsn lsn;
    Group* group = nullptr;
    uint64_t append = 0;
    LogIndex last;
    Term term;
  };

  void begin_turns(std::vector<raft::Message>& messages);
  void finish_turn(std::vector<raft::Message>& messages);
  bool deferred_are_due() const;

  Services& services_;
  Outbox& outbox_;
  ApplyWorker worker_;
  std::vector<Group*> woken_;
  std::vector<bool> is_woken_;          // by GroupId
  std::vector<Group*> turn_;            // in progress
  std::map<GroupId, Group*> deferred_;  // followers with entries to apply
  Instant deferred_until_ = kNever;
  std::map<GroupId, Group*> soon_;  // see wake_soon()
  Instant soon_until_ = kNever;
  std::deque<Append> appends_;  // not durable yet, by LSN
  WaitQueue work_;
};

}  // namespace drumlin::replica
