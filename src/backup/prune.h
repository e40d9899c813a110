// Removes the oldest cuts of a backup (docs/decisions/0064-a-prune-writes-a-base.md).
//
// A prune writes a base: the whole state at the first cut that it keeps. Only then does it delete
// files, and only those that neither this base nor a later cut can need. It takes no lock, so it
// may be killed at any point, and may run beside a backup, a restore and other prunes.
// Memory holds the list of files, and a range of keys of one partition: see range_replay.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "backup/files.h"
#include "runtime/runtime.h"

namespace drumlin::backup {

// A cut stays if either rule keeps it. The latest always stays.
struct PruneOptions {
  uint64_t keep_last = 1;
  // Every moment of this period before the latest cut stays restorable.
  std::optional<Duration> keep_within = {};
  bool dry_run = false;  // writes and deletes nothing
  std::string key = {};  // see OpenBackup
  size_t pack_bytes = kPackBytes;
  uint64_t* copied_bytes = nullptr;  // kept up to date, for a display of progress
  // As RangeReplay::min_versions. It is large, because each range may read a pack of changes again.
  size_t versions_at_once = 100'000;
};
struct Pruned {
  uint64_t removed_cuts = 0;  // those just before `first`
  uint64_t first = 0;         // the cuts that are left
  uint64_t last = 0;
  WallTime first_time{};
  uint64_t written_bytes = 0;  // in new packs; of a dry run: an estimate
  uint64_t deleted_files = 0;
  uint64_t deleted_bytes = 0;
};

// Yields. kAborted: a restore or another prune is running; repeat the call later. kCorrupt: a file
// that is needed is damaged or missing. After any failure, all cuts that are listed are complete.
Result<Pruned> prune(Runtime& runtime, Medium& medium, const PruneOptions& options);

// "90s", "15m", "36h" or "30d". kInvalidArgument.
Result<Duration> parse_period(std::string_view text);

}  // namespace drumlin::backup
