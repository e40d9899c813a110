// Migrator: on the leader of a shard, converts data stored before the shard's feature level rose to
// the format of the new level.
//
// Most new fields need no migration: old rows are read as they are, and get the new format when
// they are next written. The only migration, for levels 1, 13 and 18, counts what old buckets hold
// (shard/buckets/usage.h). The leader counts them in offload jobs, from a kv snapshot taken at one
// entry, and replicates the result in another entry. Progress is stored in the bucket rows, so a
// crash or a change of leader repeats at most one bucket.
//
// A bucket with a damaged object is logged, skipped and retried later, when the object may have
// been repaired. Clients do not notice.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/services.h"
#include "shard/buckets/usage.h"

namespace drumlin::replica {

class Migrator {
 public:
  // Appends a command of the group itself. Only on the leader; does not yield.
  using Propose = std::function<Result<raft::Proposed>(shard::Payload command)>;
  // `readers` are calls that wait for entries to be applied. All arguments must outlive the
  // Migrator and the fiber that it starts.
  Migrator(Services& services, GroupId group, raft::Raft& core, Applier& applier,
           WaitQueue& readers, Propose propose);

  // None of these yields.

  // Called with each tick: starts the migration if this node leads the shard and has not finished
  // it in this term.
  void tick();
  // Whether this node leads the shard, and has not finished the migration in this term.
  bool has_work() const;
  bool running() const { return running_; }
  // The entry at `index` was applied, and no later one yet.
  void applied(LogIndex index);
  void stop() { stopped_ = true; }
  // Describes the unfinished migration for operators. Empty: this leader has found none.
  std::string pending() const;

 private:
  bool leads(Term term) const;
  bool run(Term term, shard::Counter counter);
  Status count_bucket(Term term, const std::string& bucket, shard::Counter counter);
  Status await(Term term, LogIndex index);

  Services& services_;
  const GroupId group_;
  raft::Raft& core_;
  Applier& applier_;
  WaitQueue& readers_;
  const Propose propose_;
  Term finished_in_;
  uint32_t finished_at_level_ = 0;
  Instant not_before_{};  // after damage
  LogIndex begun_at_;     // the entry after which the snapshot is taken
  std::unique_ptr<kv::View> state_;
  bool running_ = false;
  bool found_work_ = false;
  bool stopped_ = false;
};

}  // namespace drumlin::replica
