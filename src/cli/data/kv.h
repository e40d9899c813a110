// `drumlin kv ...`: the command-line client of the key-value API.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/settings.h"

namespace drumlin::cli {

// `verb` is "get", "put", "add", "delete", "list", "create", "namespaces", "batch" or "txn".
struct KvCommand {
  std::string verb;
  std::string name;                  // of the namespace
  std::optional<std::string> key;    // for list: the prefix
  std::optional<std::string> value;  // put, add, batch, txn; default: `file` or standard input
  std::string file;
  // For put and delete: the version that the key must have; 0: the key must not exist.
  std::optional<uint64_t> if_version;
  uint64_t ttl_ms = 0;      // for put and add; 0: none is given
  uint32_t partitions = 0;  // for create; 0: the default
  bool values = false;      // for list
  bool explain = false;     // for txn
  bool json = false;
  std::optional<std::string> prefix;  // for delete: of the keys to delete
  // For get: how long to wait for the key to exist, or to differ from the version `changed_from`.
  std::optional<uint64_t> wait_ms;
  std::optional<uint64_t> changed_from;
  // For list.
  std::string after;
  std::string before;
  std::string delimiter;
  uint64_t limit = 0;  // 0: none
  bool descending = false;
  bool consistent = false;
  bool cursor = false;
};

// Returns the exit code.
int run_kv(const Settings& settings, const KvCommand& command);

}  // namespace drumlin::cli
