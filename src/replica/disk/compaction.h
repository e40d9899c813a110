// Compaction: keeps the log short and restarts fast. After a given number of bytes of log the kv is
// flushed, which makes the applied entries of each shard durable there. These entries are truncated
// from the logs if their files are older than the retained ones, and files without entries are
// removed.
//
// Order: entries durable in the log, applied, durable in the kv (flush), marks durable in the log,
// files removed. A crash at any point leaves more files than necessary, never fewer.
//
// A follower that needs truncated entries gets a snapshot. A group that cannot apply its entries,
// as it has no majority, keeps them, but they are written again at the end of the log so that their
// old files can be removed.
//
// In a second fiber the kv frees the space that it no longer needs (kv::Upkeep::tidy). The log never
// waits for that. In a third it writes back the rows that it has buffered.
//
// While the disk is at or near its reserve all of this happens earlier, and no log files are kept.
// It is then also repeated by time, as a node that refuses writes has a log that hardly grows.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/services.h"

namespace drumlin::replica {

class Compaction {
 public:
  // All arguments must outlive it.
  Compaction(Services& services, Groups& groups, const Space& space);

  // Runs until `stop` in a fiber of its own, and starts the others. Halts if the disk fails.
  void run(Cancellation& stop);
  // Starts work that is due: the log may have grown, or readers may have ended or met many dead
  // rows. Does not yield.
  void look();
  // Flushes once, regardless of the length of the log, as soon as the disk has room for it. Does
  // not yield.
  void press();
  // The same, and drops the entries that the group has applied, even if a follower needs them.
  void drop_applied(GroupId group);
  // Tidies the kv even if the last attempt failed. Does not yield.
  void tidy_now();
  // Tidying writes before it frees space: whether the disk has room for that.
  bool has_room_to_tidy() const;

 private:
  bool due() const;
  bool ahead_due() const;
  bool write_back_due() const;
  void flush_ahead();
  bool tight() const { return space_.level() != Space::Level::kPlenty; }
  void flush_and_cut(const Cancellation& stop);
  void flush();
  bool has_unrestored_loss() const;
  void cut(const std::map<GroupId, LogIndex>& kept_by_kv, const std::set<GroupId>& to_drop);
  void move_stragglers();
  bool may_tidy() const;
  void run_tidying(Cancellation& stop);
  void run_write_back(Cancellation& stop);

  Services& services_;
  Groups& groups_;
  const Space& space_;
  WaitQueue wanted_;
  WaitQueue tidying_wanted_;
  WaitQueue write_back_wanted_;
  uint64_t flushed_at_bytes_ = 0;  // 0, so that a log that is long at the start causes a flush
  uint64_t ahead_at_bytes_ = 0;
  Instant flushed_at_{};
  Instant written_back_at_{};
  Instant period_ends_{};  // see kv::Upkeep::end_period()
  std::set<GroupId> to_drop_;
  bool pressed_ = false;
  bool flushing_ = false;  // until the log is cut
  bool tidy_failed_ = false;
  Instant next_tidy_warning_{};
};

}  // namespace drumlin::replica
