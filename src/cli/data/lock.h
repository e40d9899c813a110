// `drumlin kv lock NAMESPACE KEY -- COMMAND`: runs a command while it holds a lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/settings.h"

namespace drumlin::cli {

// Exit codes, besides the command's own, 126 and 127 as in a shell, and 1 for other errors.
inline constexpr int kLockBusy = 75;
inline constexpr int kLockLost = 76;

struct LockCommand {
  std::string name;  // of the namespace
  std::string key;
  std::vector<std::string> command;
  uint64_t ttl_ms = 20'000;
  std::optional<uint64_t> timeout_ms;  // for getting the lock; default: no limit
};

// Returns the exit code. Call it while the process has one thread.
int run_lock(const Settings& settings, const LockCommand& command);

}  // namespace drumlin::cli
