// Writes a cut of a backup, or a moment between two cuts, into a cluster of any shape.
//
// It never overwrites: a bucket must not exist, or be empty. The same call continues a restore that
// was interrupted. Memory holds a range of keys of `parallel` partitions: see range_replay.h.
//
// A restore blocks prunes (hold.h). If a prune runs anyway, the restore continues from the new
// base, unless its own cut was removed.
#pragma once

#include <map>
#include <optional>
#include <string>
#include "backup/files.h"
#include "backup/node.h"

namespace drumlin::backup {

struct RestoreOptions {
  uint64_t cut = 0;                 // 0: the latest
  std::optional<WallTime> at = {};  // instead of a cut
  // Only these buckets, each under a name of its own. Users are then not restored, so the buckets
  // come back private, and without consumers. Empty: the whole cluster.
  std::map<std::string, std::string> only = {};
  size_t parallel = 4;
  Report report = {};
  uint64_t* copied_bytes = nullptr;  // kept up to date, for a display of progress
  std::string key = {};              // see OpenBackup
  uint32_t partitions = 0;           // of buckets, and of namespaces in `only`; 0: as saved
  size_t versions_at_once = 2000;    // as RangeReplay::min_versions
};
struct Restored {
  uint64_t cut = 0;  // the last one that was restored completely
  WallTime time{};
  uint64_t buckets = 0;
  uint64_t versions = 0;
  uint64_t bytes = 0;
  uint64_t lost = 0;  // versions that the backup has without their bytes; each is reported
};

// Yields. kInvalidArgument: the backup does not cover what is asked for. kFailedPrecondition: the
// cluster has such buckets or users. kCorrupt.
Result<Restored> restore(Node& node, Medium& medium, const RestoreOptions& options);

}  // namespace drumlin::backup
