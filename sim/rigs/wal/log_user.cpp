#include "sim/rigs/wal/log_user.h"

#include <algorithm>
#include <utility>

#include "sim/rigs/wal/log_start.h"
#include "wal/format.h"

namespace drumlin::sim {

using wal::Wal;

LogUser::LogUser(Runtime& runtime, observe::Observer observer, const SimDisk& disk,
                 const DiskErrors& disk_errors, LogModel& model, Findings& findings)
    : runtime_(runtime),
      observer_(observer),
      disk_(disk),
      disk_errors_(disk_errors),
      model_(model),
      findings_(findings) {}

Status LogUser::open(const Wal::Options& options, bool visits_holes) {
  options_ = options;
  LogStart start(model_, disk_errors_, !visits_holes, findings_);
  const auto record = [&](const wal::Record& found, const wal::Location& place) {
    start.record(found, place);
    return Status();
  };
  Wal::HoleVisitor hole;
  if (visits_holes) {
    hole = [&](const wal::Hole& found, const Wal::Reread& reread) {
      start.hole(found, reread);
      return Status();
    };
  }
  const bool may_have_cut = model_.blind_start;
  model_.blind_start = model_.blind_start || !visits_holes;
  DRUMLIN_ASSIGN(log_, Wal::open(runtime_, observer_, options, record, hole));
  model_.blind_start = false;
  const Lsn before = model_.synced;
  // It may be mistaken for earlier damage, and reported as such.
  findings_.require(!model_.file_lost || start.damaged(),
                    "a file of the log is missing, and nobody has noticed");
  findings_.require(options.epoch >= model_.epoch || model_.loose || start.damaged(), "boot ",
                    options.epoch, " opens the log of boot ", model_.epoch);
  // An interrupted start may have truncated a damaged batch.
  const bool end_unknown = (may_have_cut || model_.torn) && !model_.damage.none();
  const Lsn begins = log_->files().front().first;
  start.finish(begins);
  findings_.require(log_->found() >= before || end_unknown, "found() is ", log_->found(),
                    ", but an earlier life was durable up to ", before);
  findings_.require(
      begins == model_.begins || start.newest_mark() > model_.marked || start.damaged(),
      "files were removed, and the marks that were to come first are not there");
  findings_.require(start.newest_mark() >= model_.marked || start.damaged(),
                    "the marks of the last reclaim() are not there");
  model_.file_lost = false;
  model_.loose |= options_.sync != wal::SyncPolicy::kAlways;
  model_.begins = begins;
  model_.marked = start.newest_mark();
  model_.counted = log_->durable();
  model_.synced = log_->synced();
  for (const auto& [group, last] : model_.cuts)
    cut(group, last);
  log_->set_on_durable([this](Lsn durable) { on_durable(durable); });
  audit();
  audit_files();
  return {};
}

// The writer's callback after a batch, which holds all records since the previous batch.
void LogUser::on_durable(Lsn durable) {
  findings_.require(durable > model_.counted && durable == log_->durable(), "after record ",
                    model_.counted, ", record ", durable, " is told as durable");
  const wal::Location place = place_of_batch(durable);
  if (!place.file.empty()) {
    findings_.require(place.lsn == model_.counted + 1, "the batch of record ", model_.counted + 1,
                      " is told to begin with record ", place.lsn);
    findings_.require(options_.sync != wal::SyncPolicy::kAlways ||
                          disk_.durable(place.file, place.offset, place.length),
                      "record ", durable, " is told as durable, and a power cut may lose it");
  }
  for (auto entry = model_.entries.rbegin();
       entry != model_.entries.rend() && entry->lsn > model_.counted; ++entry) {
    if (entry->lsn <= durable) entry->place = place;
  }
  std::erase_if(queue_, [&](const Queued& queued) { return queued.lsn <= durable; });
  last_step_ = runtime_.clock().now();
  model_.counted = durable;
  model_.epoch = options_.epoch;
  model_.synced = std::max(model_.synced, log_->synced());
}

// The location of a record that has become durable since the last step and has not been replaced.
// Without such a record, a location that names no file.
wal::Location LogUser::place_of_batch(Lsn durable) const {
  for (auto entry = model_.entries.rbegin();
       entry != model_.entries.rend() && entry->lsn > model_.counted; ++entry) {
    const GroupLogs::Log& log = model_.logs.of(entry->record.group);
    const LogIndex index = entry->record.index;
    if (entry->lsn > durable || index < log.first || index > log.last() ||
        log.entries[index - log.first] != entry->lsn) {
      continue;
    }
    const auto found = log_->locate(entry->record.group, index);
    findings_.require(found.has_value(), "record ", entry->lsn, " is durable, and lies nowhere");
    if (found) return *found;
  }
  return {};
}

void LogUser::start(const char* name, std::function<void()> body) {
  ++fibers_;
  runtime_.spawn(name, [this, body = std::move(body)] {
    body();
    --fibers_;
  });
}

void LogUser::append(const Call& call, uint64_t& terms) {
  if (closing_) return;
  const Lsn before = log_->last();
  std::vector<wal::Record> records;
  uint64_t bytes = 0;
  for (uint64_t i = 0; i < call.records; ++i) {
    const Term term(++terms);
    const LogIndex index = call.index == LogIndex() ? call.index : call.index + i;
    std::string data(call.bytes, static_cast<char>(term.value()));
    records.push_back({call.group, static_cast<uint8_t>(call.index == LogIndex() ? wal::kMark : 2),
                       term, index, Blob(std::move(data))});
    bytes += wal::record_bytes(records.back());
    model_.entries.push_back({records.back(), before + i + 1, {}, false});
    if (index != LogIndex()) model_.logs.put(call.group, index, before + i + 1);
  }
  const Lsn last = log_->append(std::move(records), call.source);
  findings_.require(last == before + call.records && log_->last() == last, "after record ", before,
                    ", ", call.records, " are appended as up to ", last);
  if (queue_.empty()) last_step_ = runtime_.clock().now();
  queue_.push_back({last, call.source, bytes});
}

void LogUser::wait(Duration limit, bool may_fail) {
  if (closing_) return;
  const Lsn last = log_->last();
  const Instant deadline = after(runtime_.clock(), limit);
  start("wait", [this, last, deadline, may_fail] {
    const Status status = log_->wait_durable(last, deadline);
    if (status.ok()) {
      findings_.require(log_->durable() >= last, "a wait for record ", last, " ends at ",
                        log_->durable());
    } else if (status.is(Code::kTimeout)) {
      findings_.require(runtime_.clock().now() >= deadline && log_->durable() < last,
                        "a wait ends too early");
      findings_.require_progress(may_fail, "the disk works, and record ", last,
                                 " does not become durable; ", log_->durable(), " is");
    } else {
      findings_.require(status.is(Code::kCancelled) && closing_, "a wait ends with ",
                        status.to_string());
    }
  });
}

void LogUser::read(GroupId group, LogIndex first, LogIndex last, size_t max_bytes) {
  start("read", [this, group, first, last, max_bytes] {
    const GroupLogs::Log& log = model_.logs.of(group);
    std::vector<wal::Record> expected;
    Lsn oldest;
    size_t bytes = 0;
    for (LogIndex at = first; at >= log.first && at <= std::min(last, log.last()); ++at) {
      const LogEntry& entry = *model_.find(log.entries[at - log.first]);
      bytes += entry.record.data.size();
      if (!expected.empty() && bytes > max_bytes) break;
      if (expected.empty()) oldest = entry.lsn;
      expected.push_back(entry.record);
    }
    judge_read(log_->read(group, first, last, max_bytes), expected, group, oldest);
  });
}

void LogUser::judge_read(const Result<std::vector<wal::Record>>& records,
                         const std::vector<wal::Record>& expected, GroupId group, Lsn oldest) {
  if (records.ok()) {
    findings_.require(*records == expected, "other entries of group ", group,
                      " are read than were appended");
    return;
  }
  const Status& status = records.status();
  if (status.is(Code::kNotFound)) {
    // Or their file was removed during the read.
    findings_.require(expected.empty() || log_->files().front().first > oldest, "entry ",
                      expected.empty() ? LogIndex() : expected.front().index, " of group ", group,
                      " is not found: ", status.to_string());
  } else if (status.is(Code::kCorrupt)) {
    findings_.require(!model_.damage.none(),
                      "a record is read as damaged, and is not: ", status.to_string());
  } else {
    findings_.require(disk_errors_.failed_calls > 0,
                      "a read fails, and the disk works: ", status.to_string());
  }
}

void LogUser::cut(GroupId group, LogIndex last) {
  LogIndex& cut = model_.cuts[group];
  cut = std::max(cut, last);
  model_.logs.cut(group, last);
  log_->cut(group, last);
}

void LogUser::reclaim(uint64_t& terms, bool keep_spares) {
  if (closing_ || reclaiming_) return;
  reclaiming_ = true;
  const Term term(++terms);
  model_.marks.push_back(term);
  start("reclaim", [this, term, keep_spares] {
    const auto files = log_->files();
    const auto needed = std::find_if(files.begin(), files.end() - 1,
                                     [](const Wal::FileStatus& file) { return file.live > 0; });
    const Status status =
        log_->reclaim({{GroupId(0), wal::kMark, term, LogIndex(), Blob()}}, keep_spares);
    reclaiming_ = false;
    if (status.ok()) {
      findings_.require(log_->files().front().first >= needed->first,
                        "files that nobody needs are still there: the first begins with record ",
                        log_->files().front().first, ", needed is ", needed->first);
      if (needed != files.begin()) model_.marked = term;
      model_.begins = log_->files().front().first;
      audit_directory();
    } else {
      findings_.require((status.is(Code::kCancelled) && closing_) || disk_errors_.failed_calls > 0,
                        "old files cannot be removed: ", status.to_string());
    }
  });
}

void LogUser::close(bool may_fail) {
  if (std::exchange(closing_, true)) return;
  start("close", [this, may_fail] {
    const Status status = log_->close();
    findings_.require(log_->close().is(status.code()), "a second close() ends otherwise");
    if (!status.ok()) {
      findings_.require(status.is(Code::kNoSpace) && may_fail,
                        "the log does not close: ", status.to_string());
      return;
    }
    findings_.require(queue_.empty(), "the log is closed, and ", queue_.size(),
                      " calls of append() are not durable");
    model_.counted = log_->durable();
    model_.synced = log_->synced();
    model_.closed = true;
  });
}

}  // namespace drumlin::sim
