// Checks the log's in-memory state against the model.
#include <algorithm>

#include "sim/rigs/wal/log_user.h"

namespace drumlin::sim {

void LogUser::audit() {
  for (const auto& [group, log] : model_.logs.all()) {
    findings_.require(log_->last_index(group) == log.last(), "the log of group ", group,
                      " ends with entry ", log.last(), ", and is told to end with ",
                      log_->last_index(group));
  }
  findings_.require(log_->synced() <= log_->durable() && log_->durable() <= log_->last(),
                    "durable up to ", log_->durable(), " of ", log_->last(), ", synced up to ",
                    log_->synced());
  findings_.require(log_->bytes_appended() >= bytes_appended_, "bytes_appended() falls");
  bytes_appended_ = log_->bytes_appended();
  model_.synced = std::max(model_.synced, log_->synced());
  audit_queue();
}

void LogUser::audit_queue() {
  if (reclaiming_) return;  // its marks may be in the queue
  std::array<uint64_t, 2> bytes{};
  for (const Queued& queued : queue_)
    bytes[static_cast<size_t>(queued.source)] += queued.bytes;
  findings_.require(log_->queued_bytes() == bytes[0] + bytes[1], bytes[0] + bytes[1],
                    " bytes are queued, and told are ", log_->queued_bytes());
  for (const auto source : {wal::Wal::Source::kOwn, wal::Wal::Source::kPeer}) {
    findings_.require(
        log_->overloaded(source) == (bytes[static_cast<size_t>(source)] >= options_.queue_bytes),
        "a source with ", bytes[static_cast<size_t>(source)], " queued bytes of ",
        options_.queue_bytes, " is not told as what it is");
  }
  constexpr Duration kTimeout = 100ms;  // exceeds any wait for more records
  findings_.require(queue_.empty() || closing_ || runtime_.clock().now() - last_step_ < kTimeout ||
                        log_->writing_since(),
                    "records wait for long, and no write is told to be under way");
}

// The live entries of each file, and the groups that have entries in old files.
void LogUser::audit_files() {
  const auto files = log_->files();
  std::map<Lsn, uint64_t> live;  // by the first LSN of the file
  std::map<GroupId, LogIndex> old;
  uint64_t bytes = 0;
  for (const auto& file : files) {
    live[file.first] = 0;
    bytes += file.bytes;
  }
  findings_.require(log_->retained_bytes() == bytes + log_->queued_bytes(), "the files have ",
                    bytes, " bytes, and told are ", log_->retained_bytes());
  for (const auto& [group, log] : model_.logs.all()) {
    for (size_t i = 0; i < log.entries.size() && log.entries[i] <= log_->durable(); ++i) {
      const auto after = live.upper_bound(log.entries[i]);
      findings_.require(after != live.begin(), "entry ", log.first + i, " of group ", group,
                        " is needed, and its file is gone");
      if (after == live.begin()) return;
      ++std::prev(after)->second;
      if (after != live.end()) old[group] = log.first + i;
    }
  }
  for (const auto& file : files) {
    findings_.require(file.live == live[file.first], file.path, " has ", live[file.first],
                      " entries that are needed, and told are ", file.live);
  }
  findings_.require(log_->older_than(0) == old, "whose entries are in old files is told wrongly");
}

// Removed files leave nothing but a few spares.
void LogUser::audit_directory() {
  const auto directory = disk_.directory(options_.directory);
  if (!directory.ok()) return;
  size_t logs = 0;
  size_t spares = 0;
  size_t notes = 0;
  for (const auto& [name, inode] : (*directory)->dir.entries()) {
    size_t& others = name.starts_with("newest-") ? notes : logs;
    ++(name.starts_with("free-") ? spares : others);
  }
  findings_.require(notes <= 1, notes, " files name the newest one");
  // The next log file exists before its first batch is written.
  const size_t being_made = log_->writing_since() ? 1 : 0;
  const size_t known = log_->files().size();
  findings_.require(logs >= known && logs <= known + being_made, "the log has ", known,
                    " files, and in its directory are ", logs);
  findings_.require(spares <= options_.spare_files + being_made, spares,
                    " spare files are kept instead of ", options_.spare_files);
}

}  // namespace drumlin::sim
