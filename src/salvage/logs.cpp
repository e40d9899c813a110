#include "salvage/logs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "runtime/read_file.h"
#include "wal/salvage.h"

namespace drumlin::salvage {
namespace {

void add_mark(ShardLog& log, const wal::Record& mark) {
  Reader reader(mark.data.view());
  const LogIndex index(reader.u64());
  const auto named = log.entries.find(index);
  // A snapshot has replaced entries that were never committed.
  if (named != log.entries.end() && named->second.term != mark.term) log.entries.clear();
  if (index < log.start) return;
  log.start = index;
  log.start_term = mark.term;
  log.start_members = reader.rest();
}

// An entry that is merely rewritten replaces nothing. The entries after it are then kept, although
// a node would drop them after a hole.
void add_entry(ShardLog& log, LogIndex index, ShardLog::Entry entry) {
  const auto next = log.entries.lower_bound(index);
  const bool replaces =
      next != log.entries.end() &&
      (next->first == index ? next->second.term != entry.term : next->second.term < entry.term);
  if (replaces) log.entries.erase(next, log.entries.end());
  log.entries.insert_or_assign(index, std::move(entry));
}

}  // namespace

FileSpan::FileSpan(std::shared_ptr<const FileName> in, size_t at, std::string_view bytes)
    : file(std::move(in)),
      offset(static_cast<uint32_t>(at)),
      length(static_cast<uint32_t>(bytes.size())),
      crc(crc32c(bytes)) {}

Result<std::string> FileSpan::read() const {
  std::string bytes(length, '\0');
  if (length == 0) return bytes;
  DRUMLIN_ASSIGN(const auto opened, file->disk->open(file->path, OpenMode::kRead));
  DRUMLIN_TRY(read_again(*opened, offset, bytes).status().with_context(file->path));
  if (crc32c(bytes) != crc) return Status(Code::kCorrupt, file->path + " has changed");
  return bytes;
}

Term ShardLog::term_at(LogIndex index) const {
  if (index == start) return start_term;
  const auto entry = entries.find(index);
  return entry == entries.end() ? Term() : entry->second.term;
}

std::string ShardLog::members_at(LogIndex index) const {
  std::string out = start_members;
  for (auto entry = entries.upper_bound(start); entry != entries.end(); ++entry) {
    if (entry->first <= index && !entry->second.members.empty()) out = entry->second.members;
  }
  return out;
}

uint64_t ShardLog::missing(LogIndex after, LogIndex last) const {
  if (last <= after) return 0;
  const auto there = std::distance(entries.upper_bound(after), entries.upper_bound(last));
  return last.value() - after.value() - static_cast<uint64_t>(there);
}

Status Logs::add(BlockingDisk& disk) {
  std::map<GroupId, ShardLog>& logs = nodes_.emplace_back();
  const auto files = disk.list("wal");
  if (files.is(Code::kNotFound)) return {};
  DRUMLIN_TRY(files.status());
  for (const DirEntry& entry : *files) {
    if (!entry.name.starts_with("wal-")) continue;
    const auto file = std::make_shared<const FileName>(FileName{&disk, "wal/" + entry.name});
    DRUMLIN_ASSIGN(const std::string bytes, read_damaged_file(disk, file->path));
    const Status read = wal::each_intact_record(bytes, [&](const wal::Record& record, size_t at) {
      ShardLog& log = logs[record.group];
      if (record.kind == wal::kMark || record.kind == wal::kRestart) {
        add_mark(log, record);
      } else if (record.kind == wal::kMembership) {
        add_entry(log, record.index, {record.term, {}, std::string(record.data.view())});
      } else {
        add_entry(log, record.index, {record.term, FileSpan(file, at, record.data.view())});
      }
    });
    if (!read.is(Code::kCorrupt)) DRUMLIN_TRY(read.with_context(file->path));
  }
  return {};
}

// Goes backwards from the end of the log that would win an election. A log that has the entry after
// an index has the right entry at that index too. Where none has, the highest possible term wins.
ShardLog Logs::of(uint32_t shard) const {
  ShardLog out;
  std::vector<const ShardLog*> logs;
  std::set<LogIndex, std::greater<>> indexes;
  std::pair<Term, LogIndex> end;
  for (const auto& node : nodes_) {
    const auto found = node.find(GroupId(shard));
    if (found == node.end()) continue;
    const ShardLog& log = *logs.emplace_back(&found->second);
    end = std::max(end, {log.term_at(log.last()), log.last()});
    if (log.start > out.start) out = {{}, log.start, log.start_term, log.start_members};
    for (const auto& [index, entry] : log.entries)
      indexes.insert(index);
  }
  Term next_term = end.first;
  for (const LogIndex index : indexes) {
    if (index > end.second) continue;
    const ShardLog::Entry* best = nullptr;
    for (const ShardLog* log : logs) {
      const auto entry = log->entries.find(index);
      if (entry == log->entries.end() || entry->second.term > next_term) continue;
      if (index == out.start && entry->second.term != out.start_term) continue;
      const bool continues =
          out.entries.contains(index + 1) && log->term_at(index + 1) == next_term;
      if (continues || best == nullptr || entry->second.term > best->term) best = &entry->second;
      if (continues) break;
    }
    if (best == nullptr) continue;
    out.entries.emplace(index, *best);
    next_term = best->term;
  }
  return out;
}

}  // namespace drumlin::salvage
