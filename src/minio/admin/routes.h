// The commands of MinIO's admin API that Drumlin serves. Internal to the room.
#pragma once

#include <string>
#include <string_view>

#include "minio/admin/call.h"

namespace drumlin::minio {

// Returns the body of the response. Yields.
using AdminFunction = Result<std::string>(AdminCall& call);

struct AdminRoute {
  enum Trait : unsigned {
    kEncryptedRequest = 1,
    kEncryptedResponse = 2,
    kNoContent = 4,
    kWithoutUsers = 8,  // does not need AdminCall::table, and so works without shard 0
    kOwnKeys = 16,      // admin:ManageOwnKeys admits too, and the function decides the rest
  };
  std::string_view method;
  std::string_view command;  // if it ends with "/", AdminCall::name_in_path follows
  auth::Action action;
  AdminFunction* function;
  std::string_view parameters = {};  // separated by spaces; with "..." it may be repeated
  unsigned traits = 0;

  bool is(Trait trait) const { return (traits & trait) != 0; }
};

// Null: the command is not supported.
const AdminRoute* find_admin_route(std::string_view method, std::string_view command);
// The message for a command without a route, which says what to use instead.
std::string alternative_to(std::string_view command);

// info.cpp
Result<std::string> show_cluster(AdminCall& call);
Result<std::string> show_usage(AdminCall& call);

// service.cpp
Result<std::string> control_service(AdminCall& call);

// quotas.cpp
Result<std::string> set_bucket_quota(AdminCall& call);
Result<std::string> show_bucket_quota(AdminCall& call);

// remotes.cpp
Result<std::string> set_remote_target(AdminCall& call);
Result<std::string> list_remote_targets(AdminCall& call);
Result<std::string> remove_remote_target(AdminCall& call);

// tiers.cpp
Result<std::string> add_tier(AdminCall& call);
Result<std::string> list_tiers(AdminCall& call);
Result<std::string> edit_tier(AdminCall& call);
Result<std::string> check_tier(AdminCall& call);
Result<std::string> remove_tier(AdminCall& call);
Result<std::string> show_tier_usage(AdminCall& call);

// users.cpp
Result<std::string> add_user(AdminCall& call);
Result<std::string> remove_user(AdminCall& call);
Result<std::string> list_users(AdminCall& call);
Result<std::string> show_user(AdminCall& call);
Result<std::string> set_user_status(AdminCall& call);

// keys.cpp
Result<std::string> add_key(AdminCall& call);
Result<std::string> remove_key(AdminCall& call);
Result<std::string> list_keys(AdminCall& call);
Result<std::string> list_keys_of_users(AdminCall& call);
Result<std::string> show_key(AdminCall& call);
Result<std::string> update_key(AdminCall& call);

// policies.cpp
Result<std::string> put_policy(AdminCall& call);
Result<std::string> remove_policy(AdminCall& call);
Result<std::string> list_policies(AdminCall& call);
Result<std::string> show_policy(AdminCall& call);
Result<std::string> attach_policies(AdminCall& call);
Result<std::string> detach_policies(AdminCall& call);
Result<std::string> set_policies(AdminCall& call);

// attachments.cpp
Result<std::string> list_attachments(AdminCall& call);

// groups.cpp
Result<std::string> update_members(AdminCall& call);
Result<std::string> set_group_status(AdminCall& call);
Result<std::string> list_groups(AdminCall& call);
Result<std::string> show_group(AdminCall& call);

}  // namespace drumlin::minio
