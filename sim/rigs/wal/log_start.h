// LogStart: checks the records and holes that the log reports when it is opened. Every durable
// record must be present or reported as lost, and no other record may appear. Then updates the
// model.
#pragma once

#include <vector>

#include "sim/rigs/wal/findings.h"
#include "sim/rigs/wal/log_model.h"
#include "wal/wal.h"

namespace drumlin::sim {

class LogStart {
 public:
  // `blind`: the log was opened without a visitor of holes, so it must refuse any hole but a torn
  // end.
  LogStart(LogModel& model, const DiskErrors& disk_errors, bool blind, Findings& findings)
      : model_(model), disk_errors_(disk_errors), blind_(blind), findings_(findings) {}

  void record(const wal::Record& record, const wal::Location& place);
  void hole(const wal::Hole& hole, const wal::Wal::Reread& reread);  // yields
  // Call after the last record or hole. The log's first file begins at `begins`.
  void finish(Lsn begins);
  // The newest term among the marks of Wal::reclaim(); 0 without marks.
  Term newest_mark() const { return marks_.empty() ? Term() : marks_.back(); }
  // Whether reads may return something other than what was written.
  bool damaged() const { return !model_.damage.none() || disk_errors_.failed_calls > 0; }

 private:
  struct ReportedHole {
    wal::Hole hole;
    size_t after = 0;  // number of records before the hole
    bool names(GroupId group) const;
  };
  void reread_log(GroupId group, const wal::Wal::Reread& reread);
  void judge_missing(size_t entry);
  bool told_lost(size_t entry, bool torn) const;
  bool covered(const LogEntry& entry) const;
  bool ends_torn() const { return !holes_.empty() && holes_.back().hole.torn; }
  bool cut_off(size_t entry) const;

  LogModel& model_;
  const DiskErrors& disk_errors_;
  const bool blind_;
  Findings& findings_;
  std::vector<size_t> reported_;  // indexes into the model's entries, ascending
  std::vector<wal::Location> places_;
  wal::Location batch_;    // the present one
  uint64_t in_batch_ = 0;  // its records so far
  std::vector<Term> marks_;
  std::vector<ReportedHole> holes_;
  const std::optional<Lsn> torn_before_ = model_.torn;  // reported by earlier starts
  GroupLogs logs_;
  std::map<GroupId, Lsn> restarts_;
};

}  // namespace drumlin::sim
