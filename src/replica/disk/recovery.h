// Recovery: builds the Raft logs of this node's groups from the records of the WAL.
//
// A truncated log begins in the middle: its first entry has no known predecessor until a mark names
// the entry after which the log begins. A mark is a record of kind wal::kMark with index 0; its
// term is that of the named entry, and its data are that entry's index and, unless they are the
// founders, the members at that entry. Marks for all groups are written before old files are
// removed.
//
// Holes. The entries before a hole and those after it cannot be joined by index, as the hole may
// have held entries that replaced earlier ones. So after a hole the log begins in the middle too,
// and earlier entries are set aside if the kv has not applied them. Nothing was lost if the kv has
// applied an entry that also exists after the hole, or if a mark says that the log begins there.
// Otherwise the log consists of the entries before the hole, and the last entry after it restricts
// the replica's vote (raft::Damage). The log then gets a record of kind wal::kRestart: like a mark,
// but it invalidates all earlier records. The remaining entries are written again after it. A
// snapshot that empties the log is recorded in the same way.
//
// A hole that took only marks or restart records may have taken that of a snapshot. The kv has
// every entry that such a record names, unless it is empty. So the entries on both sides of the
// hole are joined only if they are of one term, or if the kv ends before them. With an empty kv the
// hole counts like any other.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "raft/log.h"
#include "wal/wal.h"

namespace drumlin::replica {

// For the start of the log.
wal::Record mark_of(GroupId group, const raft::Log& log);
wal::Record restart_of(GroupId group, const raft::Log& log);
wal::Record record_of(GroupId group, const raft::Entry& entry);
raft::Entry entry_of(wal::Record record);

// The recovered log of a group.
struct RecoveredLog {
  explicit RecoveredLog(size_t cache_bytes) : log(cache_bytes) {}
  raft::Log log;
  bool lost = false;         // entries were lost; write a restart record, then `again`
  bool begins_anew = false;  // the kv has taken the place of records; write a restart record
  Term known_term;  // if lost: the term of the last entry before the loss, if known; else 0
  LogIndex known_index;
  std::string where;  // place of the hole: file and offset
  std::vector<raft::Entry> again;
  // It lacks entries that the kv has applied from it, and no hole explains that.
  bool is_too_short = false;
};

class RecoveredLogs {
 public:
  // The last entry whose effects are durable in the kv.
  struct Base {
    LogIndex applied;
    Term term;
    std::optional<raft::Membership> members = {};  // nothing: the founders
    bool is_snapshot = false;  // it came as one, so a crash may have kept it out of the log
  };
  // `cache_bytes`: size of each group's newest entries that stay in memory.
  RecoveredLogs(const std::vector<GroupId>& groups, size_t cache_bytes);
  RecoveredLogs(const std::map<GroupId, Base>& groups, size_t cache_bytes);
  // Call before the first record if the kv had applied every log to its end when the node stopped.
  // Damage then costs nothing, unless the kv was lost since, or the log shows later entries.
  void trust_kv();
  // For wal::Wal::open. kCorrupt for a group that the cluster does not have, as its log would be lost
  // unnoticed. kUnsupported for a kind of entry that this build does not know.
  Status visit(const wal::Record& record);
  // Handles a hole, but not a torn tail. Yields. Errors are those of `reread`.
  Status hole(const wal::Hole& hole, const wal::Wal::Reread& reread);
  // Call before finish() if other replicas can restore a log. Marks may have been cut as a torn tail,
  // at any earlier start. A log whose beginning the kv does not know either then counts as lost.
  void allow_lost_marks();
  // Call after the last record. kCorrupt if entries are missing at the start of a log and no hole
  // explains it.
  Status finish();
  // After finish(): whether that holds for some RecoveredLog.
  bool any_is_too_short() const;
  RecoveredLog take(GroupId group);
  uint64_t records() const { return records_; }

 private:
  struct Group {
    Group(size_t cache_bytes, Base kept)
        : log(cache_bytes),
          base(kept),
          kv_is_empty(kept.applied == LogIndex()),
          result(cache_bytes) {}
    raft::Log log;
    Base base;
    bool kv_is_empty;
    bool kv_has_all = false;  // see trust_kv()
    // No mark names the predecessor of the first entry so far, so its term is not known.
    bool begins_nowhere = false;
    bool after_hole = false;           // nothing has shown yet that the last hole lost no entries
    bool entries_since = false;        // there were entries after that hole
    bool marks_lost = false;           // a mark was in a hole
    bool ends_with_lost_mark = false;  // and nothing since shows that the log is still valid
    LogIndex ended;                    // the last entry of the log with the hole, if known; else 0
    Term ended_term;
    std::vector<raft::Entry> before;  // entries from before the hole that are not applied
    RecoveredLog result;
  };
  Status visit_mark(Group& group, const wal::Record& record);
  static Status visit_entry(Group& group, const wal::Record& record);
  Status begin_hole(GroupId id, Group& group, const wal::Wal::Reread& reread);
  static void close_hole(Group& group);
  static void begin_at_kv(Group& group);
  static Status count_loss(Group& group);
  std::map<GroupId, Group> groups_;
  uint64_t records_ = 0;
};

}  // namespace drumlin::replica
