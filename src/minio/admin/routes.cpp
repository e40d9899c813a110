#include "minio/admin/routes.h"

#include "base/text/text.h"

namespace drumlin::minio {
namespace {

using enum AdminRoute::Trait;

constexpr auth::Action kViewUsers = "admin:ViewUsers";
constexpr auth::Action kManageUsers = "admin:ManageUsers";
constexpr unsigned kBothEncrypted = kEncryptedRequest | kEncryptedResponse;
constexpr unsigned kShowsKeys = kEncryptedResponse | kOwnKeys;

constexpr AdminRoute kAdminRoutes[] = {
    {"GET", "info", "admin:ViewStatus", show_cluster, "", kWithoutUsers},
    {"GET", "datausageinfo", "admin:ViewUsage", show_usage, "capacity", kWithoutUsers},
    {"POST", "service", "admin:ManageCluster", control_service, "action dry-run type",
     kWithoutUsers},

    {"PUT", "set-bucket-quota", "admin:ManageQuotas", set_bucket_quota, "bucket", kWithoutUsers},
    {"GET", "get-bucket-quota", "admin:ViewUsage", show_bucket_quota, "bucket", kWithoutUsers},

    {"PUT", "set-remote-target", store::kManageRemotes, set_remote_target,
     "bucket update creds sync proxy bandwidth healthcheck path",
     kEncryptedRequest | kWithoutUsers},
    {"GET", "list-remote-targets", "admin:ViewStatus", list_remote_targets, "bucket type",
     kWithoutUsers},
    {"DELETE", "remove-remote-target", store::kManageRemotes, remove_remote_target, "bucket arn",
     kNoContent | kWithoutUsers},
    {"PUT", "tier", store::kManageRemotes, add_tier, "force",
     kEncryptedRequest | kNoContent | kWithoutUsers},
    {"GET", "tier", "admin:ViewStatus", list_tiers, "", kWithoutUsers},
    {"POST", "tier/", store::kManageRemotes, edit_tier, "",
     kEncryptedRequest | kNoContent | kWithoutUsers},
    {"GET", "tier/", store::kManageRemotes, check_tier, "", kNoContent | kWithoutUsers},
    {"DELETE", "tier/", store::kManageRemotes, remove_tier, "", kNoContent | kWithoutUsers},
    {"GET", "tier-stats", "admin:ViewStatus", show_tier_usage, "", kWithoutUsers},

    {"PUT", "add-user", kManageUsers, add_user, "accessKey", kEncryptedRequest},
    {"DELETE", "remove-user", kManageUsers, remove_user, "accessKey"},
    {"GET", "list-users", kViewUsers, list_users, "", kEncryptedResponse},
    {"GET", "user-info", kViewUsers, show_user, "accessKey"},
    {"PUT", "set-user-status", kManageUsers, set_user_status, "accessKey status"},

    {"PUT", "add-service-account", kManageUsers, add_key, "", kBothEncrypted | kOwnKeys},
    {"DELETE", "delete-service-account", kManageUsers, remove_key, "accessKey",
     kNoContent | kOwnKeys},
    {"GET", "list-service-accounts", kViewUsers, list_keys, "user", kShowsKeys},
    {"GET", "list-access-keys-bulk", kViewUsers, list_keys_of_users, "listType all users...",
     kShowsKeys},
    {"GET", "info-service-account", kViewUsers, show_key, "accessKey", kShowsKeys},
    {"GET", "info-access-key", kViewUsers, show_key, "accessKey", kShowsKeys},
    {"POST", "update-service-account", kManageUsers, update_key, "accessKey",
     kEncryptedRequest | kNoContent | kOwnKeys},

    {"PUT", "add-canned-policy", kManageUsers, put_policy, "name"},
    {"DELETE", "remove-canned-policy", kManageUsers, remove_policy, "name"},
    {"GET", "list-canned-policies", kViewUsers, list_policies},
    {"GET", "info-canned-policy", kViewUsers, show_policy, "name v"},
    {"POST", "idp/builtin/policy/attach", kManageUsers, attach_policies, "", kBothEncrypted},
    {"POST", "idp/builtin/policy/detach", kManageUsers, detach_policies, "", kBothEncrypted},
    {"GET", "idp/builtin/policy-entities", kViewUsers, list_attachments,
     "user... group... policy...", kEncryptedResponse},
    {"PUT", "set-user-or-group-policy", kManageUsers, set_policies,
     "policyName userOrGroup isGroup"},

    {"PUT", "update-group-members", kManageUsers, update_members},
    {"PUT", "set-group-status", kManageUsers, set_group_status, "group status"},
    {"GET", "groups", kViewUsers, list_groups},
    {"GET", "group", kViewUsers, show_group, "group"},
};

struct Alternative {
  std::string_view prefixes;  // of commands, separated by spaces
  std::string_view advice;
};

// The first matching row applies.
constexpr Alternative kAlternatives[] = {
    {"accountinfo", "use `drumlin admin usage`"},
    {"revoke-tokens", "use `drumlin admin keys disable KEY`, which ends the key's sessions"},
    {"import-iam import-bucket-metadata", "use `drumlin admin apply FILE`, or `drumlin import`"},
    {"export-iam export-bucket-metadata", "use `drumlin backup`"},
    {"heal background-heal", "use `drumlin admin verify` and `drumlin admin repair`"},
    {"pools/decommission pools/cancel", "use `drumlin admin drain NODE`"},
    {"pools rebalance", "use `drumlin admin cluster` and `drumlin admin balance`"},
    {"top/locks force-unlock", "use `drumlin admin transactions`"},
    {"storageinfo healthinfo info", "use `drumlin admin status`"},
    {"metrics", "use `drumlin admin status`, or GET /metrics on the API port"},
    {"trace log", "read the node's log, or set audit.file"},
    {"service update", "stop or upgrade the nodes one by one, with their service manager"},
    {"idp", "configure an OpenID provider as in docs/SSO.md"},
    {"kms", "configure encryption keys as in docs/S3.md"},
    {"config get-config set-config del-config help-config list-config clear-config restore-config",
     "change the node's configuration; `drumlin server --explain-settings` lists the settings"},
    {"site-replication", "keep a standby with `drumlin admin site follow`"},
    {"replication", "use `drumlin admin remote list`"},
};

}  // namespace

const AdminRoute* find_admin_route(std::string_view method, std::string_view command) {
  for (const AdminRoute& route : kAdminRoutes) {
    const bool fits = route.command.ends_with('/') ? command.starts_with(route.command)
                                                   : command == route.command;
    if (route.method == method && fits) return &route;
  }
  return nullptr;
}

std::string alternative_to(std::string_view command) {
  const std::string refusal = "Drumlin does not support this command of MinIO: ";
  for (const Alternative& each : kAlternatives) {
    for (const std::string_view prefix : split(each.prefixes, ' ')) {
      if (command.starts_with(prefix)) return refusal + std::string(each.advice);
    }
  }
  return refusal + "`drumlin admin --help` lists its own commands";
}

}  // namespace drumlin::minio
