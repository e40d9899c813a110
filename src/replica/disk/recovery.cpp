#include "replica/disk/recovery.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "raft/types.h"

namespace drumlin::replica {
namespace {

static_assert(wal::kMembership == static_cast<uint8_t>(raft::EntryKind::kMembership));

RecoveredLogs::Base start_of(const raft::Log& log) {
  RecoveredLogs::Base out{log.start(), log.term_at(log.start())};
  if (const auto* const entry = log.membership_at(log.start())) out.members = entry->members;
  return out;
}

wal::Record beginning_of(uint8_t kind, GroupId group, const raft::Log& log) {
  const RecoveredLogs::Base start = start_of(log);
  std::string data;
  Writer(data).u64(start.applied.value());
  if (start.members) data += start.members->encode();
  return wal::Record{group, kind, start.term, LogIndex(), Blob(std::move(data))};
}

// Terms never decrease, so a snapshot has replaced entries that follow it with an earlier term.
bool is_replaced_by(const raft::Log& log, const RecoveredLogs::Base& earlier) {
  return earlier.applied <= log.start() && log.start() < log.last_index() &&
         log.term_at(log.start() + 1) < earlier.term;
}

// Whether the log has the last entry of that state, or begins right after it.
bool continues_state(const raft::Log& log, const RecoveredLogs::Base& state) {
  return log.start() == state.applied ? !is_replaced_by(log, state)
                                      : log.matches(state.applied, state.term);
}

}  // namespace

wal::Record mark_of(GroupId group, const raft::Log& log) {
  return beginning_of(wal::kMark, group, log);
}

wal::Record restart_of(GroupId group, const raft::Log& log) {
  return beginning_of(wal::kRestart, group, log);
}

wal::Record record_of(GroupId group, const raft::Entry& entry) {
  return wal::Record{group, static_cast<uint8_t>(entry.kind), entry.term, entry.index, entry.data};
}

raft::Entry entry_of(wal::Record record) {
  return raft::Entry{record.term, record.index, static_cast<raft::EntryKind>(record.kind),
                     std::move(record.data)};
}

RecoveredLogs::RecoveredLogs(const std::vector<GroupId>& groups, size_t cache_bytes) {
  for (const GroupId group : groups)
    groups_.emplace(group, Group(cache_bytes, {}));
}

RecoveredLogs::RecoveredLogs(const std::map<GroupId, Base>& groups, size_t cache_bytes) {
  for (const auto& [group, base] : groups)
    groups_.emplace(group, Group(cache_bytes, base));
}

void RecoveredLogs::trust_kv() {
  for (auto& [id, group] : groups_)
    group.kv_has_all = !group.kv_is_empty;
}

Status RecoveredLogs::visit(const wal::Record& record) {
  const auto group = groups_.find(record.group);
  if (group == groups_.end()) {
    return {Code::kCorrupt, "the log has entries of shard " + record.group.to_string() +
                                ", which this node does not hold"};
  }
  ++records_;
  const bool begins = record.kind == wal::kMark || record.kind == wal::kRestart;
  return begins ? visit_mark(group->second, record) : visit_entry(group->second, record);
}

Status RecoveredLogs::visit_mark(Group& group, const wal::Record& record) {
  Reader reader(record.data.view());
  const LogIndex index(reader.u64());
  std::optional<raft::Membership> members;
  bool valid = reader.ok() && record.index == LogIndex();
  if (valid && reader.remaining() > 0) {
    auto decoded = raft::Membership::decode(reader.rest());
    valid = decoded.ok();
    if (valid) members = std::move(*decoded);
  }
  if (!valid) {
    return {Code::kCorrupt, "a malformed mark of shard " + record.group.to_string()};
  }
  // Releases up to 0.2.0 record every snapshot with a mark.
  if (record.kind == wal::kRestart || is_replaced_by(group.log, {index, record.term})) {
    group.log.reset(index, record.term, members);
    group.begins_nowhere = group.after_hole = group.entries_since = false;
    group.ends_with_lost_mark = false;
    group.before.clear();
    return {};
  }
  // There may have been more entries between the one that the mark names and the hole.
  if (group.after_hole && !group.entries_since) {
    group.log.reset(index, record.term, members);
    group.begins_nowhere = false;
    return {};
  }
  // A mark before the first entry here does not say what precedes that entry.
  if (index < group.log.start()) return {};
  // Entries without a known predecessor belong to the log only if they follow the mark's entry.
  if (group.begins_nowhere && index == group.log.start()) {
    group.log.set_start(record.term, members);
  } else {
    group.log.restore_start(index, record.term, members);
  }
  group.begins_nowhere = group.after_hole = group.ends_with_lost_mark = false;
  return {};
}

Status RecoveredLogs::visit_entry(Group& group, const wal::Record& record) {
  const auto kind = static_cast<raft::EntryKind>(record.kind);
  if (kind != raft::EntryKind::kNoop && kind != raft::EntryKind::kCommand &&
      kind != raft::EntryKind::kMembership) {
    return {Code::kUnsupported, "the log has an entry of shard " + record.group.to_string() +
                                    " of the unknown kind " + std::to_string(record.kind)};
  }
  const raft::Log& log = group.log;
  const bool first = group.after_hole && !group.entries_since && group.begins_nowhere;
  const bool before = group.begins_nowhere && record.index <= log.start();
  // Consecutive entries of one term are from one leader, whatever was lost between them.
  const bool may_follow_snapshot = std::exchange(group.ends_with_lost_mark, false) &&
                                   record.index <= group.base.applied + 1 &&
                                   !log.matches(record.index - 1, record.term);
  if (first || record.index > log.last_index() + 1 ||
      ((before || may_follow_snapshot) && record.index != LogIndex())) {
    group.log.reset(record.index - 1, Term());
    group.begins_nowhere = record.index != LogIndex(1);
  }
  group.entries_since = true;
  return group.log.restore(raft::Entry{record.term, record.index, kind, record.data});
}

Status RecoveredLogs::hole(const wal::Hole& hole, const wal::Wal::Reread& reread) {
  std::vector<wal::Hole::AffectedGroup> affected_groups = hole.groups;
  if (hole.any_group) {
    affected_groups.clear();
    for (const auto& [id, group] : groups_)
      affected_groups.push_back({id, LogIndex(), Term()});
  }
  for (const wal::Hole::AffectedGroup& affected : affected_groups) {
    const auto found = groups_.find(affected.group);
    if (found == groups_.end()) continue;
    Group& group = found->second;
    group.result.where = hole.file + " at offset " + std::to_string(hole.offset);
    if (!hole.any_group && affected.last_index == LogIndex() && !group.kv_is_empty) {
      group.ends_with_lost_mark = true;
      group.marks_lost = true;
      continue;
    }
    DRUMLIN_TRY(begin_hole(affected.group, group, reread));
    group.ended = affected.last_index;
    group.ended_term = affected.last_term;
  }
  return {};
}

// Entries set aside at an earlier hole are kept if the log since then has no known beginning
// either.
Status RecoveredLogs::begin_hole(GroupId id, Group& group, const wal::Wal::Reread& reread) {
  close_hole(group);
  if (!group.after_hole) {
    group.before.clear();
    // The kv has lost the state on which the log is based, and will get it back or a later one. The
    // log continues from its present start.
    if (!group.begins_nowhere && group.log.start() > group.base.applied) {
      group.base = start_of(group.log);
      group.kv_has_all = false;
    }
    // Entries that contradict the kv were replaced by a snapshot, whose record may be in the hole.
    if (!group.begins_nowhere && continues_state(group.log, group.base) &&
        group.log.last_index() > group.base.applied) {
      DRUMLIN_ASSIGN(std::vector<wal::Record> left,
                     reread(id, group.base.applied + 1, group.log.last_index()));
      for (wal::Record& record : left)
        group.before.push_back(entry_of(std::move(record)));
    }
  }
  group.after_hole = true;
  group.entries_since = group.ends_with_lost_mark = false;
  group.begins_nowhere = true;
  group.log.reset(LogIndex(), Term());
  return {};
}

// The hole lost nothing if the entries after it continue the state of the kv, either directly or
// because a mark says so.
void RecoveredLogs::close_hole(Group& group) {
  if (group.after_hole && !group.entries_since) return;
  if (!continues_state(group.log, group.base)) return;
  if (group.begins_nowhere) {
    group.log.compact(group.base.applied);
    group.log.set_start(group.base.term, group.base.members);
  }
  group.begins_nowhere = group.after_hole = false;
}

// Without the restart record, a later start would join new entries to those that are dropped here.
void RecoveredLogs::begin_at_kv(Group& group) {
  group.log.reset(group.base.applied, group.base.term, group.base.members);
  group.result.begins_anew = true;
}

void RecoveredLogs::allow_lost_marks() {
  for (auto& [id, group] : groups_) {
    if (!group.begins_nowhere || group.log.start() <= group.base.applied) continue;
    group.marks_lost = true;
    if (group.result.where.empty()) group.result.where = "the beginning of the log";
  }
}

Status RecoveredLogs::finish() {
  for (auto& [id, group] : groups_) {
    close_hole(group);
    const bool kv_is_ahead =
        group.log.start() <= group.base.applied && !continues_state(group.log, group.base);
    if (kv_is_ahead && !group.after_hole) {
      // A log that was truncated to its end, or replaced by a snapshot, consists of one record.
      // If that is lost, the kv says where the log ended. Other causes are for open_groups().
      group.result.is_too_short = !group.ends_with_lost_mark && !group.base.is_snapshot;
      if (group.ends_with_lost_mark || group.kv_has_all) {
        begin_at_kv(group);
      } else if (group.begins_nowhere) {
        group.log.reset(LogIndex(), Term());
      }
      continue;
    }
    const bool no_beginning = group.marks_lost && group.begins_nowhere;
    if (group.after_hole || no_beginning) {
      group.entries_since = group.entries_since || no_beginning;
      DRUMLIN_TRY(count_loss(group));
    } else if (group.begins_nowhere) {
      return {Code::kCorrupt, "the log of shard " + id.to_string() + " begins after entry " +
                                  group.log.start().to_string() +
                                  ", and no mark confirms it: entries are missing"};
    }
  }
  return {};
}

Status RecoveredLogs::count_loss(Group& group) {
  if (group.entries_since) {
    group.ended = group.log.last_index();
    group.ended_term = group.log.last_term();
  }
  // The kv has the effects of all lost entries.
  const bool ended_in_kv =
      group.kv_has_all && group.ended <= group.base.applied && group.before.empty();
  if (ended_in_kv || (group.ended == group.base.applied && group.ended != LogIndex())) {
    begin_at_kv(group);
    return {};
  }
  group.log.reset(group.base.applied, group.base.term, group.base.members);
  RecoveredLog& result = group.result;
  result.lost = true;
  if (group.ended > group.base.applied) {
    result.known_term = group.ended_term;
    result.known_index = group.ended;
  }
  if (group.before.empty() || group.before.front().index != group.base.applied + 1) return {};
  for (const raft::Entry& entry : group.before)
    DRUMLIN_TRY(group.log.restore(entry));
  result.again = std::move(group.before);
  return {};
}

bool RecoveredLogs::any_is_too_short() const {
  return std::ranges::any_of(groups_,
                             [](const auto& each) { return each.second.result.is_too_short; });
}

RecoveredLog RecoveredLogs::take(GroupId group) {
  Group& found = groups_.at(group);
  found.result.log = std::move(found.log);
  return std::move(found.result);
}

}  // namespace drumlin::replica
