// GroupLog: the log of one group, in the WAL that all groups of the node share. The Raft core keeps
// the newest entries in memory; this class writes all entries, and reads older ones back from disk.
#pragma once

#include <vector>

#include "raft/raft.h"
#include "replica/services.h"

namespace drumlin::replica {

class GroupLog {
 public:
  // All arguments must outlive it and the fibers that it starts.
  GroupLog(Services& services, Loop& loop, GroupId id, raft::Raft& core)
      : services_(services), loop_(loop), id_(id), core_(core) {}

  // Group::appended() follows once the entries are durable. Does not yield.
  void append(raft::Output::Append batch);
  // Reads entries for a lagging follower, at a limited rate, and passes them to the core. Does not
  // yield: it spawns a fiber.
  void fetch(const raft::Output::Fetch& wanted);
  // Reads entries from `first` to `last`, but not much more than `max_bytes`. Yields. Errors as
  // wal::Wal::read().
  Result<std::vector<raft::Entry>> read(LogIndex first, LogIndex last, size_t max_bytes);

  // Records in the WAL that the log now begins after a snapshot. Does not yield.
  void begin_after_snapshot();
  // Until that record is durable, only the key-value store knows that the old entries are void. If
  // it were lost, they would return, and a leader that had an acknowledgement would commit them.
  bool awaits_snapshot_mark() const { return services_.wal.durable() < snapshot_mark_; }
  // Records in the WAL that the log is empty, after raft::Raft::leave(). Yields until that is
  // durable. kCancelled: the WAL was closed.
  Status discard();
  // Writes all entries of the log again at the end of the WAL, so that their old files can be
  // removed. Does nothing if the log changes meanwhile, or exceeds Options::uncommitted_bytes.
  // Yields.
  void rewrite();
  // As raft::Raft::set_cache_bytes().
  void set_cache_bytes(size_t bytes) { core_.set_cache_bytes(bytes); }
  void stop() { stopped_ = true; }

 private:
  void throttle_catch_up(size_t bytes);

  Services& services_;
  Loop& loop_;
  const GroupId id_;
  raft::Raft& core_;
  Lsn snapshot_mark_;
  bool stopped_ = false;
};

}  // namespace drumlin::replica
