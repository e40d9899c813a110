// `drumlin admin users` and `drumlin admin keys`.
#pragma once

#include <optional>
#include <string>

#include "cli/settings.h"

namespace drumlin::cli {

// What was asked for: verb "list", "create", "delete", "disable", "enable", or "update" for a key.
struct UsersCommand {
  bool keys = false;  // else: users
  std::string verb;
  std::string name;  // a user, or an access key; empty: all users, or the caller
  bool json = false;
  // Of a key that is created; what is missing is random.
  std::optional<std::string> access_key = {};
  // These also for "update".
  std::optional<std::string> secret_key = {};  // "-": the first line of standard input
  std::optional<std::string> key_name = {};
  std::optional<std::string> description = {};
  std::optional<std::string> expires = {};
  std::optional<std::string> policy_file = {};  // or "none"
};

// 0, or 1 with the reason on standard error.
int run_admin_users(const Settings& settings, const UsersCommand& command);

}  // namespace drumlin::cli
