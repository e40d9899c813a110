// `drumlin export` and `drumlin import` (docs/MOVING.md). Messages go to standard error; exit codes
// are those of long_command.h.
#pragma once

#include <string>
#include <vector>

#include "cli/data/remotes.h"
#include "cli/settings.h"

namespace drumlin::cli {

struct ExportCommand {
  std::vector<std::string> buckets;  // NAME or NAME/PREFIX
  std::vector<std::string> namespaces;
  std::string output = "-";
  std::string format;  // "tar" or "jsonl"; empty: by the name of the output
  bool resume = false;
  size_t parallel = 16;
};
int run_export(const Settings& settings, const ExportCommand& command);

struct ImportCommand {
  bool overwrite = false;
  size_t parallel = 16;
  // From an archive.
  std::string file = "-";
  std::string into;
  bool into_namespace = false;
  // From another server.
  RemoteFlags source;
  std::vector<std::string> buckets;
  std::string iam;  // the archive of `mc admin cluster iam export`; empty: none
  std::string state = "drumlin-import.state";
  std::string verify = "metadata";
  bool remove = false;
  bool follow = false;
  uint32_t interval_seconds = 30;
};
int run_import(const Settings& settings, const ImportCommand& command);
int run_import_from_s3(const Settings& settings, const ImportCommand& command);

}  // namespace drumlin::cli
