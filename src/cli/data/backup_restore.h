// `drumlin backup` and `drumlin restore`. Exit codes are those of run_long_command(), and 3 if
// the command has ended, but the backup lacks the bytes of objects that it has named.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "cli/data/remotes.h"
#include "cli/settings.h"

namespace drumlin::cli {

struct BackupPlace {
  std::string place;  // see open_medium()
  RemoteFlags remote;
  std::vector<std::string> buckets;
  std::vector<std::string> namespaces;
  size_t parallel = 4;
  std::string key_file;  // empty: the backup is not encrypted
};

struct BackupCommand : BackupPlace {
  uint32_t every_seconds = 0;  // 0: one cut
  bool list = false;
  bool verify = false;
  bool stop = false;  // then `place` may also be the name of the backup as a consumer
  bool prune = false;
  uint64_t keep_last = 0;   // 0: not given
  std::string keep_within;  // see backup::parse_period()
  bool dry_run = false;
};
int run_backup(const Settings& settings, const BackupCommand& command);

// Buckets and namespaces are NAME, or NAME=NEW_NAME.
struct RestoreCommand : BackupPlace {
  uint64_t cut = 0;
  std::string at;
  uint32_t partitions = 0;
};
int run_restore(const Settings& settings, const RestoreCommand& command);

}  // namespace drumlin::cli
