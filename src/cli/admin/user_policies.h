// `drumlin admin policy` for policies of users and groups, and `drumlin admin groups`.
#pragma once

#include <string>

#include "cli/settings.h"

namespace drumlin::cli {

struct UserPolicyCommand {
  // list, show, put, delete, attach or detach.
  std::string verb;
  std::string name;
  std::string file;  // put
  std::string user;  // attach, detach: one of the two
  std::string group;
  bool json = false;
};

struct GroupsCommand {
  // list, create, delete, add or remove.
  std::string verb;
  std::string group;
  std::string user;  // add, remove
  bool json = false;
};

// Both return the exit code: 0, 1 after an error, or 2 for invalid arguments.
int run_admin_user_policies(const Settings& settings, const UserPolicyCommand& command);
int run_admin_groups(const Settings& settings, const GroupsCommand& command);

}  // namespace drumlin::cli
