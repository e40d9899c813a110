// The admin commands: questions to a running node's API, answers for people.
#pragma once

#include <cstdint>
#include <vector>

#include "cli/settings.h"

namespace drumlin::cli {

// `drumlin admin status`. 0, or 1 with the reason on standard error.
int run_admin_status(const Settings& settings, bool json);
// `drumlin admin migrations`: what an upgrade still has to do to stored data, or would do. The same.
int run_admin_migrations(const Settings& settings, bool json);
// `drumlin admin wal status`. The same.
int run_admin_wal_status(const Settings& settings, bool json);
// `drumlin admin recover`. The same; without `accept_loss` it only says the cost, and returns 2.
int run_admin_recover(const Settings& settings, const std::vector<uint32_t>& shards,
                      bool accept_loss);

// `drumlin admin replace NODE...`: waits until every shard has all its copies. The same.
struct ReplaceFlags {
  std::vector<std::string> nodes;  // ids, or paths of drives
  bool accept_loss = false;
  bool dry_run = false;
};
int run_admin_replace(const Settings& settings, const ReplaceFlags& flags);

// `drumlin admin verify` and `repair`: waits for the end. 0 if all is there, and whole.
int run_admin_verify(const Settings& settings, bool deep, bool repair, bool json);

}  // namespace drumlin::cli
