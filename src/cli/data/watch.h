// `drumlin watch ...`: prints the changes of a bucket or namespace as they happen.
#pragma once

#include <string>

#include "cli/settings.h"

namespace drumlin::cli {

struct WatchCommand {
  std::string what;  // BUCKET, or BUCKET/PREFIX
  bool of_namespace = false;
  std::string after;  // a cursor; empty: from now on
  bool json = false;
  bool values = false;
};

// Runs until an error or a signal. Returns the exit code.
int run_watch(const Settings& settings, const WatchCommand& command);

}  // namespace drumlin::cli
