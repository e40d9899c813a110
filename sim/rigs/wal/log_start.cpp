#include "sim/rigs/wal/log_start.h"

#include <algorithm>

namespace drumlin::sim {

void LogStart::record(const wal::Record& record, const wal::Location& place) {
  in_batch_ = batch_ == place ? in_batch_ + 1 : 0;
  batch_ = place;
  const auto& marks = model_.marks;
  if (std::find(marks.begin(), marks.end(), record.term) != marks.end()) {
    marks_.push_back(record.term);
    return;
  }
  const size_t at = model_.place_of(record.term);
  findings_.require(at < model_.entries.size() && model_.entries[at].record == record,
                    "the log has a record that was never appended: entry ", record.index,
                    " of group ", record.group, ", term ", record.term);
  if (findings_.broken()) return;
  findings_.require(reported_.empty() || reported_.back() < at, "record ", model_.entries[at].lsn,
                    " is told after a later one");
  const Lsn lsn = model_.entries[at].lsn;
  findings_.require(damaged() || place.lsn + in_batch_ == lsn, "record ", lsn,
                    " has become record ", place.lsn + in_batch_);
  reported_.push_back(at);
  places_.push_back(place);
  if (record.index != LogIndex()) logs_.put(record.group, record.index, lsn);
}

bool LogStart::ReportedHole::names(GroupId group) const {
  return hole.any_group || std::any_of(hole.groups.begin(), hole.groups.end(),
                                       [&](const wal::Hole::AffectedGroup& affected) {
                                         return affected.group == group;
                                       });
}

void LogStart::hole(const wal::Hole& hole, const wal::Wal::Reread& reread) {
  findings_.require(damaged() || hole.torn, "damage is told, but there is none: ", hole.file,
                    " at offset ", hole.offset, ": ", hole.why);
  findings_.require(damaged() || !model_.closed,
                    "the log was closed in order, and ends with a torn write: ", hole.why);
  std::vector<GroupId> ended;
  for (const auto& [group, log] : logs_.all()) {
    if (hole.any_group) ended.push_back(group);
  }
  for (const wal::Hole::AffectedGroup& affected : hole.groups) {
    if (!hole.any_group && affected.last_index != LogIndex()) ended.push_back(affected.group);
  }
  for (const GroupId group : ended) {
    reread_log(group, reread);
    if (hole.torn) continue;
    logs_.forget(group);
    restarts_[group] = reported_.empty() ? Lsn() : model_.entries[reported_.back()].lsn;
  }
  // The user remembers the hole, as the log may be truncated from now on.
  if (hole.torn) model_.torn = reported_.empty() ? Lsn() : model_.entries[reported_.back()].lsn;
  holes_.push_back({hole, reported_.size()});
}

// Records reported before the hole can be read from within the visitor.
void LogStart::reread_log(GroupId group, const wal::Wal::Reread& reread) {
  const GroupLogs::Log log = logs_.of(group);
  if (log.entries.empty()) return;
  const Result<std::vector<wal::Record>> records = reread(group, log.first, log.last());
  if (!records.ok()) {
    findings_.require(disk_errors_.failed_calls > 0,
                      "entries from before a hole cannot be read: ", records.status().to_string());
    return;
  }
  bool same = records->size() == log.entries.size();
  for (size_t i = 0; same && i < records->size(); ++i)
    same = model_.find(log.entries[i])->record == (*records)[i];
  findings_.require(same, "in a hole, other entries of group ", group,
                    " are read than were told before it");
}

void LogStart::finish(Lsn begins) {
  std::vector<LogEntry> entries;
  size_t next = 0;
  for (size_t at = 0; at < model_.entries.size() && !findings_.broken(); ++at) {
    const bool there = next < reported_.size() && reported_[next] == at;
    if (!there) judge_missing(at);
    if (!there && (cut_off(at) || model_.entries[at].lsn < begins)) continue;
    LogEntry& entry = entries.emplace_back(model_.entries[at]);
    entry.lost = !there;
    entry.place = there ? places_[next++] : wal::Location();
  }
  if (findings_.broken()) return;
  model_.entries = std::move(entries);
  model_.logs = std::move(logs_);
  model_.restarts = std::move(restarts_);
  if (disk_errors_.failed_calls == 0) model_.marks = marks_;
  model_.closed = false;
  model_.torn.reset();
  model_.damage.seen();
}

// The entry was never fully written, or appeared so. An entry lost elsewhere stays on the disk, and
// may be found again.
bool LogStart::cut_off(size_t at) const {
  if (!reported_.empty() && at < reported_.back()) return false;
  const Lsn lsn = model_.entries[at].lsn;
  return blind_ || ends_torn() || lsn > model_.counted || (torn_before_ && lsn > *torn_before_);
}

void LogStart::judge_missing(size_t at) {
  const LogEntry& entry = model_.entries[at];
  const bool after_all = reported_.empty() || at > reported_.back();
  if (after_all && (entry.lsn > model_.counted || (torn_before_ && entry.lsn > *torn_before_)))
    return;
  if (reported_.empty() || at < reported_.front()) {
    // A file is removed once all of its entries were cut.
    const Lsn last = reported_.empty() ? Lsn() : model_.entries[reported_.back()].lsn;
    const GroupLogs needed = model_.needed(std::max(model_.counted, last));
    const auto& entries = needed.of(entry.record.group).entries;
    if (std::find(entries.begin(), entries.end(), entry.lsn) == entries.end()) return;
  }
  if (model_.file_lost) return;
  const bool torn = ends_torn() || blind_;  // a blind start accepts no other hole
  // Without a later sync, nothing in the log shows that the entry existed.
  if (damaged() && (entry.lsn > model_.synced || (model_.loose && torn))) return;
  const bool known = !entry.place.file.empty();
  findings_.require(entry.lost || damaged(), "record ", entry.lsn, " is missing: entry ",
                    entry.record.index, " of group ", entry.record.group,
                    "; the log was durable up to record ", model_.counted);
  findings_.require(entry.lost || !known || disk_errors_.failed_calls > 0 ||
                        model_.damage.hits(entry.place) ||
                        model_.damage.hits_header(entry.place.file),
                    "record ", entry.lsn, " is lost, but its batch is not damaged");
  findings_.require(blind_ || told_lost(at, false) || told_lost(at, true), "record ", entry.lsn,
                    " is lost, and its group ", entry.record.group, " is not told");
  findings_.require(told_lost(at, false) || !covered(entry), "record ", entry.lsn,
                    " was known to be durable, and is told as a torn end");
}

// A hole lies between what the group still has before the entry and after it.
bool LogStart::told_lost(size_t at, bool torn) const {
  const GroupId group = model_.entries[at].record.group;
  return std::any_of(holes_.begin(), holes_.end(), [&](const ReportedHole& hole) {
    if (hole.hole.torn != torn || !hole.names(group)) return false;
    for (size_t i = 0; i < reported_.size(); ++i) {
      if (model_.entries[reported_[i]].record.group != group) continue;
      if ((i < hole.after) != (reported_[i] < at)) return false;
    }
    return true;
  });
}

// An intact later batch or marker was written when the entry was already durable.
bool LogStart::covered(const LogEntry& entry) const {
  const Lsn after_entries = model_.entries.back().lsn + model_.marks.size();
  if (model_.synced > after_entries && !model_.damage.elsewhere(model_.entries)) return true;
  return !model_.loose &&
         std::any_of(model_.entries.begin(), model_.entries.end(), [&](const auto& later) {
           return later.lsn > entry.lsn && later.lsn <= model_.synced &&
                  !later.place.file.empty() && later.place != entry.place &&
                  !model_.damage.hits(later.place);
         });
}

}  // namespace drumlin::sim
