#include "replica/group_log.h"

#include <algorithm>
#include <utility>

#include "replica/disk/recovery.h"
#include "shard/command.h"

namespace drumlin::replica {

void GroupLog::append(raft::Output::Append batch) {
  DRUMLIN_CHECK(!batch.entries.empty());
  if (services_.watch != nullptr) services_.watch->appended(id_, batch.entries);
  std::vector<wal::Record> records;
  records.reserve(batch.entries.size());
  const raft::Entry last = batch.entries.back();
  bool must_sync = false;
  for (raft::Entry& entry : batch.entries) {
    must_sync = must_sync || shard::needs_sync(entry.command());
    records.push_back(wal::Record{id_, static_cast<uint8_t>(entry.kind), entry.term, entry.index,
                                  std::move(entry.data)});
  }
  const bool own = core_.role() == raft::Role::kLeader;
  const Lsn lsn = services_.wal.append(
      std::move(records), own ? wal::Wal::Source::kOwn : wal::Wal::Source::kPeer, must_sync);
  loop_.await_append(id_, lsn, batch.id, last.index, last.term);
}

Result<std::vector<raft::Entry>> GroupLog::read(LogIndex first, LogIndex last, size_t max_bytes) {
  DRUMLIN_ASSIGN(std::vector<wal::Record> records, services_.wal.read(id_, first, last, max_bytes));
  std::vector<raft::Entry> out;
  out.reserve(records.size());
  for (wal::Record& record : records)
    out.push_back(entry_of(std::move(record)));
  return out;
}

void GroupLog::fetch(const raft::Output::Fetch& wanted) {
  services_.runtime.spawn("fetch", [this, wanted] {
    services_.runtime.probe("replica.entries_read_back");
    auto found = read(wanted.first, wanted.last, wanted.max_bytes);
    if (stopped_) return;
    if (services_.runtime.buggify("replica.fetch_fails")) found = Status(Code::kIo, "buggify");
    if (found.is(Code::kCorrupt)) {
      services_.runtime.halt("the log cannot be read back: " + found.status().to_string());
    }
    // An empty answer makes the core ask again.
    std::vector<raft::Entry> entries;
    if (found.ok()) entries = std::move(*found);
    size_t bytes = 0;
    for (const raft::Entry& entry : entries)
      bytes += entry.data.size();
    throttle_catch_up(bytes);
    if (stopped_) return;
    core_.fetched(wanted, std::move(entries));
    loop_.wake(id_);
  });
}

// Throttles reads of old entries, or a returning follower would take all capacity of this node and
// its disk from clients. The rate is above that of new entries, so that the follower catches up.
void GroupLog::throttle_catch_up(size_t bytes) {
  const uint64_t rate = services_.options.catch_up_bytes_per_s;
  if (rate == 0) return;
  const uint64_t comes_in = services_.proposed.per_second(services_.runtime.clock().now());
  (void)services_.read_back.pass(services_.runtime, bytes, rate + comes_in, loop_.stopping());
}

void GroupLog::begin_after_snapshot() {
  const raft::Log& log = core_.log();
  // A mark shows that later entries are void only while the entry that it names is still on disk.
  const bool is_empty = log.start() == log.last_index();
  snapshot_mark_ = services_.wal.append({is_empty ? restart_of(id_, log) : mark_of(id_, log)},
                                        wal::Wal::Source::kPeer);
  services_.wal.cut(id_, is_empty ? services_.wal.last_index(id_) : log.start());
}

Status GroupLog::discard() {
  const Lsn lsn = services_.wal.append({restart_of(id_, core_.log())}, wal::Wal::Source::kPeer);
  services_.wal.cut(id_, services_.wal.last_index(id_));
  return services_.wal.wait_durable(lsn, kNever);
}

void GroupLog::rewrite() {
  const LogIndex first = core_.log().start() + 1;
  const LogIndex last = core_.last_index();
  if (stopped_ || last < first) return;
  auto records = services_.wal.read(id_, first, last, services_.options.uncommitted_bytes);
  if (!records.ok() || stopped_) return;  // the next read of these entries reports the error
  const raft::Log& log = core_.log();
  // All entries must be durable, as the positions of all must be known.
  const bool same = log.start() + 1 == first && log.last_index() == last &&
                    core_.durable() == last && records->size() == last - first + 1 &&
                    std::all_of(records->begin(), records->end(), [&](const wal::Record& record) {
                      return log.matches(record.index, record.term);
                    });
  if (!same) return;
  services_.runtime.probe("replica.log_rewritten");
  services_.wal.append(std::move(*records), wal::Wal::Source::kPeer);
}

}  // namespace drumlin::replica
