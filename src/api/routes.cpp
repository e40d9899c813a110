#include "api/routes.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "api/access/reach.h"
#include "api/access/rights.h"
#include "api/admin/backup.h"
#include "api/admin/buckets.h"
#include "api/admin/cluster_routes.h"
#include "api/admin/keys.h"
#include "api/admin/node_routes.h"
#include "api/admin/remotes.h"
#include "api/admin/site_routes.h"
#include "api/admin/tenants.h"
#include "api/admin/users.h"
#include "api/answers.h"
#include "api/archive/archive.h"
#include "api/browser/session.h"
#include "api/changes/changes.h"
#include "api/changes/consumers.h"
#include "api/kv/namespaces.h"
#include "api/kv/operations.h"
#include "api/kv/search.h"
#include "api/lifecycle/preview.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

using enum Route::Trait;

std::string known_paths_near(std::string_view target);

template <typename Call>
Result<Response> answer_unknown_path(const Call& call) {
  return Status(Code::kNotFound, known_paths_near(call.exchange.head().target));
}

// For a route that only shows the node's answer to a request without parameters.
template <typename Request>
Result<Response> relay(const AdminCall& call) {
  return call.relay(Request{});
}

// For routes that differ only in the second argument of their function.
template <auto function, auto argument, typename Call>
Result<Response> with(const Call& call) {
  return function(call, argument);
}

constexpr Permission kMayConsume{"kv:ConsumeChanges", "s3:ConsumeChanges"};
constexpr Permission kMayWatch{"kv:WatchNamespace", "s3:ListenBucketNotification"};
constexpr Permission kMaySearch{"kv:SearchNamespace", "s3:SearchBucket"};
constexpr Permission kMayIndex{"kv:PutIndex", "s3:PutBucketIndex"};
constexpr Permission kMayGetHealth{"drumlin:GetHealth"};
constexpr Permission kMayGetStatus{"admin:ViewStatus"};
constexpr Permission kMayChangeCluster{"admin:ManageCluster"};
constexpr Permission kMayManageTenants{auth::kManageTenants};
constexpr Permission kMayChangeRemotes{store::kManageRemotes};
constexpr Permission kMaySignIn{"session:SignIn"};
constexpr Permission kMayListUsers{"admin:ViewUsers"};
constexpr Permission kMayChangeUsers{"admin:ManageUsers"};

// The first pattern that matches selects the path. Among the rows with the same `paths`, the method
// then selects the route.
// clang-format off
constexpr Route kRoutes[] = {
    {"GET HEAD", "/v1/kv/*/** /v1/kv//**", {"kv:GetValue"},
     {get_value, "GetValue", parse_kv_path}, "wait", kConditional | kNamespace},
    {"PUT", "/v1/kv/*/** /v1/kv//**", {"kv:PutValue"},
     {put_value, "PutValue", parse_kv_path}, "ttl",
     kConditional | kOwnBody | kBindsId | kNamespace},
    {"PATCH", "/v1/kv/*/** /v1/kv//**", {"kv:PutValue"},
     {change_ttl, "ChangeTtl", parse_kv_path}, "ttl", kConditional | kBindsId | kNamespace},
    {"DELETE", "/v1/kv/*/** /v1/kv//**", {"kv:DeleteValue"},
     {delete_value, "DeleteValue", parse_kv_path}, "", kConditional | kBindsId | kNamespace},
    {"POST", "/v1/batch", {"kv:Batch"}, {post_batch, "Operations"}, "", kOwnBody | kBindsId},
    {"POST", "/v1/transactions", {"kv:Transact"},
     {post_transaction, "Operations"}, "", kOwnBody | kBindsId},
    {"GET HEAD", "/v1/transactions", kMayGetStatus, {list_transactions, "Operations"}},
    {"GET HEAD", "/v1/transactions/**", {"kv:Transact"}, {find_transaction, "Operations"}},
    {"GET HEAD", "/v1/kv /v1/kv/", {"kv:ListNamespaces"},
     {list_namespaces, "ListNamespaces"}, "prefix after limit", kStrict | kNamespace},
    {"GET HEAD", "/v1/kv/*", {"kv:ListKeys"}, {list_keys, "ListKeys", parse_kv_path},
     "prefix after before delimiter order limit values format count consistent cursor",
     kStrict | kNeedsQuery | kNamespace},
    {"GET HEAD", "/v1/kv/*", {"kv:GetNamespace"}, {show_namespace, "GetNamespace", parse_kv_path},
     "", kNamespace},
    {"PUT", "/v1/kv/*", {"kv:CreateNamespace"},
     {create_namespace, "CreateNamespace", parse_kv_path}, "partitions",
     kStrict | kKeepsAnswer | kNamespace},
    {"DELETE", "/v1/kv/*", {"kv:DeleteValue"}, {delete_keys, "DeleteKeys", parse_kv_path},
     "prefix", kStrict | kNeedsQuery | kBindsId | kNamespace},
    {"DELETE", "/v1/kv/*", {"kv:DeleteNamespace"},
     {delete_namespace, "DeleteNamespace", parse_kv_path}, "", kStrict | kKeepsAnswer | kNamespace},
    // For generated clients, in which a path and a method can have only one meaning.
    {"GET HEAD", "/v1/namespaces/{name}", {"kv:GetNamespace"},
     {show_namespace, "GetNamespace", parse_namespace_path}, "", kStrict | kNamespace},
    {"DELETE", "/v1/namespaces/{name}", {"kv:DeleteNamespace"},
     {delete_namespace, "DeleteNamespace", parse_namespace_path},
     "", kStrict | kKeepsAnswer | kNamespace},

    {"GET", "/v1/changes", kMayWatch, {get_changes, "Changes"},
     "bucket namespace prefix kinds* after before values format limit wait", kStrict},
    {"GET", "/v1/watch", kMayWatch, {watch_changes, "Changes"},
     "bucket namespace prefix kinds* after before values", kStrict | kStream},
    {"GET", "/v1/consumers /v1/consumers/ /v1/consumers//**", kMayConsume,
     {list_consumers, "Consumers"}, "bucket namespace", kStrict},
    {"PUT", "/v1/consumers/* /v1/consumers/*/", kMayConsume,
     {change_consumer, "Consumers", check_group}, "bucket namespace prefix max_attempts",
     kStrict | kKeepsAnswer},
    {"DELETE", "/v1/consumers/* /v1/consumers/*/", kMayConsume,
     {change_consumer, "Consumers", check_group}, "bucket namespace", kStrict | kKeepsAnswer},
    {"POST", "/v1/consumers/*/pull", kMayConsume, {pull_group, "Consumers", check_group},
     "bucket namespace format limit wait lease before values", kStrict},
    {"POST", "/v1/consumers/*/ack", kMayConsume, {ack_group, "Consumers", check_group},
     "bucket namespace receipt", kStrict | kKeepsAnswer},
    {"POST", "/v1/consumers/*/extend", kMayConsume, {extend_lease, "Consumers", check_group},
     "bucket namespace receipt lease", kStrict | kKeepsAnswer},
    {"POST", "/v1/consumers/*/release", kMayConsume, {release_lease, "Consumers", check_group},
     "bucket namespace receipt delay error", kStrict | kKeepsAnswer},
    {"GET", "/v1/consumers/*/undelivered", kMayConsume,
     {with<handle_set_aside, SetAsideTask::kList>, "Consumers", check_group},
     "bucket namespace after id before values", kStrict},
    {"POST", "/v1/consumers/*/undelivered", kMayConsume,
     {with<handle_set_aside, SetAsideTask::kResend>, "Consumers", check_group},
     "bucket namespace after id", kStrict | kKeepsAnswer},
    {"DELETE", "/v1/consumers/*/undelivered", kMayConsume,
     {with<handle_set_aside, SetAsideTask::kDiscard>, "Consumers", check_group},
     "bucket namespace after id", kStrict | kKeepsAnswer},
    {"GET", "/v1/search", kMaySearch, {search_objects, "Search"},
     "bucket namespace where* order prefix limit after", kStrict},
    {"GET", "/v1/indexes /v1/indexes/", kMaySearch, {list_indexes, "Search"},
     "bucket namespace", kStrict},
    {"PUT", "/v1/indexes/* /v1/indexes/**", kMayIndex, {change_index, "Search"},
     "bucket namespace field type order", kStrict | kKeepsAnswer},
    {"DELETE", "/v1/indexes/* /v1/indexes/**", kMayIndex, {change_index, "Search"},
     "bucket namespace", kStrict | kKeepsAnswer},
    {"POST", "/v1/backup", {"admin:Backup"},
     {post_backup_step, "Backup", check_backup_caller}, "", kOwnBody},

    {"GET HEAD", "/health/live", kMayGetHealth, get_live, "", kProbe | kPublic | kMethodFirst},
    {"GET HEAD", "/health/ready", kMayGetHealth, get_ready, "", kProbe | kPublic | kMethodFirst},
    {"GET HEAD", "/metrics", {"admin:ViewMetrics"}, get_metrics, "", kProbe | kMethodFirst},
    {"GET HEAD", "/v1/status", kMayGetStatus, relay<GetStatus>, "", kProbe | kMethodFirst},
    {"GET HEAD", "/v1/openapi.json", kMayGetStatus, get_openapi, "", kPublic | kMethodFirst},
    {"GET HEAD", "/v1/buckets", {"admin:ViewUsage"}, list_buckets,
     "prefix after limit", kStrict | kMethodFirst},
    {"GET HEAD", "/v1/migrations", kMayGetStatus, relay<GetMigrations>, "", kMethodFirst},
    {"GET HEAD", "/health/caught-up", kMayGetHealth, get_caught_up, "", kProbe | kPublic | kMethodFirst},
    {"GET HEAD", "/health/can-stop", kMayGetHealth, probe_can_stop, "", kProbe | kPublic | kMethodFirst},
    {"GET HEAD", "/v1/health", kMayGetStatus, relay<GetHealth>, "", kStrict},
    {"GET HEAD", "/v1/health/bundle", kMayChangeCluster, get_health_bundle, "", kStrict},
    {"GET HEAD", "/v1/can-stop", kMayGetStatus, get_can_stop, "node", kStrict},
    {"GET HEAD", "/v1/copies", kMayGetStatus, relay<GetCopies>},
    {"GET HEAD", "/v1/verify", kMayGetStatus, relay<GetVerified>},
    {"POST", "/v1/verify", {"admin:RepairData"}, start_verification, "deep repair", kStrict},
    {"GET HEAD", "/v1/segments", kMayGetStatus, get_segments},
    {"POST", "/v1/segments/count", {"admin:RepairData"}, count_segments},
    {"POST", "/v1/segments/compact", {"admin:RepairData"}, compact_segments,
     "waste", kStrict},
    {"POST", "/v1/replace", {"admin:RepairData"}, replace_disks, "nodes* accept-loss", kStrict},
    {"GET HEAD", "/v1/replace/cost", {"admin:RepairData"}, get_replacement_cost, "nodes* accept-loss",
     kStrict},
    {"POST", "/v1/shards/{number}/accept-loss", {"admin:RepairData"}, accept_loss},
    {"GET HEAD", "/v1/shards/{number}/loss", {"admin:RepairData"}, get_loss, "", kStrict},
    {"GET HEAD", "/v1/shards/{number}/log", kMayGetStatus, get_shard_log, "limit", kStrict},
    {"GET HEAD", "/v1/history", kMayGetStatus, relay<GetHistory>, "", kStrict},
    {"GET HEAD", "/v1/slow-requests", kMayChangeCluster, relay<GetSlowRequests>, "", kStrict},
    {"GET", "/v1/audit/verify", {"admin:VerifyAudit"}, verify_audit_log, "", kStrict},
    {"GET HEAD", "/v1/cluster", kMayGetStatus, relay<GetCluster>},
    {"GET HEAD", "/v1/cluster/events", kMayGetStatus, relay<GetEvents>, "", kStrict},
    {"POST", "/v1/cluster/tokens", kMayChangeCluster, create_token, "lifetime", kStrict},
    {"POST", "/v1/cluster/nodes/{number}/drain", kMayChangeCluster,
     with<change_node, ChangeCluster::Task::kDrain>, "dry-run", kStrict},
    {"POST", "/v1/cluster/nodes/{number}/resume", kMayChangeCluster,
     with<change_node, ChangeCluster::Task::kResume>, "", kStrict},
    {"GET HEAD", "/v1/cluster/nodes/{number}", kMayGetStatus, show_node, "", kStrict},
    {"DELETE", "/v1/cluster/nodes/{number}", kMayChangeCluster,
     with<change_node, ChangeCluster::Task::kRemove>, "", kStrict},
    {"POST", "/v1/cluster/replicas", kMayChangeCluster, set_replicas, "count dry-run", kStrict},
    {"POST", "/v1/cluster/moves", kMayChangeCluster, move_replica, "shard from to", kStrict},
    {"POST", "/v1/cluster/balance", kMayChangeCluster, set_balance, "off dry-run", kStrict},
    {"GET HEAD", "/v1/drives", kMayGetStatus, get_drives, "count", kStrict},
    {"POST", "/v1/drives", kMayChangeCluster, add_drive, "path adopt", kStrict},
    {"DELETE", "/v1/drives", kMayChangeCluster, remove_drive, "drive force dry-run", kStrict},
    {"GET HEAD", "/v1/coding", kMayGetStatus, relay<GetCoding>, "", kStrict},
    {"POST", "/v1/coding", kMayChangeCluster, change_coding, "scheme now dry-run", kStrict},
    {"GET HEAD", "/v1/packing", kMayGetStatus, relay<GetPacking>, "", kStrict},
    {"POST", "/v1/packing", kMayChangeCluster, change_packing, "mode now", kStrict},
    {"GET HEAD", "/v1/site", kMayGetStatus, get_site, "", kStrict},
    {"POST", "/v1/site/follow", kMayChangeCluster, follow_site,
     "url* own-url* max-lag bytes-per-s plain-http discard-lost", kStrict},
    {"POST", "/v1/site/switch", kMayChangeCluster,
     with<change_site, ChangeSite::Task::kSwitch>, "", kStrict},
    {"POST", "/v1/site/promote", kMayChangeCluster,
     with<change_site, ChangeSite::Task::kPromote>, "", kStrict},
    {"POST", "/v1/site/detach", kMayChangeCluster,
     with<change_site, ChangeSite::Task::kDetach>, "", kStrict},
    {"POST", "/v1/site/verify", {"admin:RepairData"},
     with<change_site, ChangeSite::Task::kVerify>, "", kStrict},
    {"GET HEAD", "/v1/site/lost", kMayChangeCluster, list_lost_changes, "after limit", kStrict},
    {"POST", "/v1/site/link", kMayGetHealth, answer_other_site, "",
     kStrict | kOwnBody | kPublic | kMethodFirst | kOfOtherSite},
    {"GET HEAD", "/v1/remotes", kMayGetStatus, list_remotes, "", kStrict},
    {"GET HEAD", "/v1/remotes/{name}", kMayGetStatus, show_remote, "", kStrict},
    {"PUT", "/v1/remotes/{name}", kMayChangeRemotes, put_remote,
     "only-new no-check dry-run if-version", kStrict | kSmallBody | kKeepsAnswer},
    {"DELETE", "/v1/remotes/{name}", kMayChangeRemotes,
     with<change_remote, store::ChangeRemote::Task::kRemove>, "", kStrict | kKeepsAnswer},
    {"POST", "/v1/remotes/{name}/pause", kMayChangeRemotes,
     with<change_remote, store::ChangeRemote::Task::kPause>, "", kStrict | kKeepsAnswer},
    {"POST", "/v1/remotes/{name}/resume", kMayChangeRemotes,
     with<change_remote, store::ChangeRemote::Task::kResume>, "", kStrict | kKeepsAnswer},
    {"POST", "/v1/remotes/{name}/check", kMayChangeRemotes,
     with<change_remote, store::ChangeRemote::Task::kCheck>, "", kStrict | kKeepsAnswer},
    {"GET", "/v1/remotes/{name}/unused", kMayChangeRemotes, list_unused_objects, "folder after",
     kStrict},
    {"GET", "/v1/undelivered", {"admin:ManageEvents"},
     with<handle_undelivered, Undelivered::Task::kList>, "bucket after", kStrict},
    {"POST", "/v1/undelivered", {"admin:ManageEvents"},
     with<handle_undelivered, Undelivered::Task::kResend>, "bucket after", kStrict | kKeepsAnswer},
    {"DELETE", "/v1/undelivered", {"admin:ManageEvents"},
     with<handle_undelivered, Undelivered::Task::kDiscard>, "bucket after", kStrict | kKeepsAnswer},

    {"GET HEAD", "/v1/users", kMayListUsers, list_users, "search after limit last_used"},
    {"POST", "/v1/users", kMayChangeUsers, create_user, "", kSmallBody | kKeepsAnswer},
    {"GET HEAD", "/v1/users/{name}", kMayListUsers, show_user},
    {"DELETE", "/v1/users/{name}", kMayChangeUsers, delete_user, "", kKeepsAnswer},
    {"GET HEAD", "/v1/users/{name}/allowed", kMayListUsers, check_access,
     "action bucket namespace key access_key", kStrict},
    {"POST", "/v1/users/{name}/keys", kMayChangeUsers, create_key,
     "", kSmallBody | kKeepsAnswer | kOwnKeys},
    {"POST", "/v1/users/{name}/enable", kMayChangeUsers,
     with<set_user_state, shard::UserState::kActive>, "", kKeepsAnswer},
    {"POST", "/v1/users/{name}/disable", kMayChangeUsers,
     with<set_user_state, shard::UserState::kDisabled>, "", kKeepsAnswer},
    {"PUT DELETE", "/v1/users/{name}/policies/{name}", kMayChangeUsers,
     change_user_policy, "", kKeepsAnswer},
    {"GET HEAD", "/v1/keys", kMayListUsers, list_access_keys, "user", kStrict | kOwnKeys},
    {"POST", "/v1/keys", kMayChangeUsers, create_key,
     "", kStrict | kSmallBody | kKeepsAnswer | kOwnKeys},
    {"DELETE", "/v1/keys/{name}", kMayChangeUsers, delete_key, "", kKeepsAnswer | kOwnKeys},
    {"POST", "/v1/keys/{name}/update", kMayChangeUsers, update_key,
     "", kStrict | kSmallBody | kKeepsAnswer | kOwnKeys},
    {"POST", "/v1/keys/{name}/check", kMayChangeUsers, check_key, "", kSmallBody},
    {"POST", "/v1/keys/{name}/enable", kMayChangeUsers,
     with<set_key_state, shard::UserState::kActive>, "", kKeepsAnswer | kOwnKeys},
    {"POST", "/v1/keys/{name}/disable", kMayChangeUsers,
     with<set_key_state, shard::UserState::kDisabled>, "", kKeepsAnswer | kOwnKeys},
    {"GET HEAD", "/v1/policies", kMayListUsers, list_policies},
    {"GET HEAD", "/v1/policies/{name}", kMayListUsers, show_policy},
    {"PUT", "/v1/policies/{name}", kMayChangeUsers, put_policy,
     "", kSmallBody | kKeepsAnswer},
    {"GET HEAD", "/v1/policies/{name}/translation", kMayListUsers, show_translation, "", kStrict},
    {"PUT", "/v1/policies/{name}/translation", kMayChangeUsers, put_translation,
     "", kStrict | kOwnBody},
    {"DELETE", "/v1/policies/{name}", kMayChangeUsers, delete_policy, "", kKeepsAnswer},
    {"GET HEAD", "/v1/groups", kMayListUsers, list_groups},
    {"POST", "/v1/groups", kMayChangeUsers, create_group, "", kSmallBody | kKeepsAnswer},
    {"GET HEAD", "/v1/groups/{name}", kMayListUsers, show_group},
    {"DELETE", "/v1/groups/{name}", kMayChangeUsers, delete_group, "", kKeepsAnswer},
    {"POST", "/v1/groups/{name}/enable", kMayChangeUsers,
     with<set_group_state, shard::UserState::kActive>, "", kKeepsAnswer},
    {"POST", "/v1/groups/{name}/disable", kMayChangeUsers,
     with<set_group_state, shard::UserState::kDisabled>, "", kKeepsAnswer},
    {"PUT DELETE", "/v1/groups/{name}/members/{name}", kMayChangeUsers,
     change_membership, "", kKeepsAnswer},
    {"PUT DELETE", "/v1/groups/{name}/policies/{name}", kMayChangeUsers,
     change_group_policy, "", kKeepsAnswer},

    {"GET HEAD", "/v1/tenants", kMayManageTenants, list_tenants, "", kStrict},
    {"POST", "/v1/tenants", kMayManageTenants, create_tenant,
     "", kStrict | kSmallBody | kKeepsAnswer},
    {"DELETE", "/v1/tenants/{name}", kMayManageTenants, delete_tenant, "", kStrict | kKeepsAnswer},
    {"PUT", "/v1/quotas", {"admin:ManageQuotas"}, change_quota,
     "bucket namespace user tenant bytes objects requests_per_s bytes_per_s",
     kStrict | kKeepsAnswer},
    {"DELETE", "/v1/quotas", {"admin:ManageQuotas"}, change_quota,
     "bucket namespace user tenant", kStrict | kKeepsAnswer},
    {"GET HEAD", "/v1/usage", {"admin:ViewUsage"}, get_usage, "skip-empty-users", kStrict | kAnyUser},
    {"GET HEAD", "/v1/access", kMayListUsers, show_reach,
     "bucket namespace after limit", kStrict | kMethodFirst},
    {"GET HEAD", "/v1/access/public", {"s3:ListAllMyBuckets"}, list_public_buckets,
     "prefix", kStrict | kMethodFirst | kAnyUser},

    {"*", "/v1/s3/** /v1/s3", {"s3:*"}, answer_unknown_path<AdminCall>, "", kAnyUser | kS3},
    {"POST", "/v1/links", {"s3:GetObject"}, create_link,
     "bucket key version lifetime", kStrict | kAnyUser},
    {"GET", "/v1/archive/{name}", {"s3:GetObject"}, get_archive,
     "prefix name* as_of", kStrict | kAnyUser},
    {"GET HEAD", "/v1/rights", {"session:Show"}, show_rights,
     "bucket namespace prefix key", kStrict | kAnyUser},
    {"GET HEAD", "/v1/lifecycle/preview", {"s3:ListBucket"}, preview_lifecycle_rule,
     "bucket prefix tags larger_than smaller_than days date noncurrent_days keep after",
     kStrict | kAnyUser},
    {"GET HEAD", "/v1/session", {"session:Show"}, show_session, "", kStrict | kAnyUser},
    {"POST", "/v1/session", kMaySignIn, create_session, "", kStrict | kSmallBody | kPublic},
    {"DELETE", "/v1/session", {"session:SignOut"}, delete_session, "", kStrict | kAnyUser},
    {"GET HEAD", "/v1/session/providers", kMaySignIn, list_providers, "", kPublic | kMethodFirst},
    {"GET", "/v1/session/providers/{name}", kMaySignIn, begin_sign_in, "", kPublic | kMethodFirst},
    // Providers add parameters of their own, and the audit log must not show the code.
    {"GET", "/v1/session/callback", kMaySignIn, finish_sign_in, "", kPublic | kMethodFirst},
    {"GET HEAD", "/console/** /console", kMayGetHealth, get_console,
     "", kPublic | kMethodFirst | kConsole},

    // Fallbacks stay last.
    {"*", "/v1/consumers/*/**", kMayConsume,
     {answer_unknown_path<KvCall>, "Consumers", check_group}, "", kFallback},
    {"*", "/v1/users/** /v1/keys/** /v1/policies/** /v1/groups/**", kMayListUsers,
     answer_unknown_path<AdminCall>, "", kFallback},
    {"*", "/v1/segments/** /v1/shards/**", kMayGetStatus,
     answer_unknown_path<AdminCall>, "", kFallback},
    {"GET HEAD", "/health/**", kMayGetHealth,
     answer_unknown_path<AdminCall>, "", kFallback | kMethodFirst},
    {"GET HEAD", "**", kMayGetStatus,
     answer_unknown_path<AdminCall>, "", kFallback | kMethodFirst},
};
// clang-format on

bool has_word(std::string_view list, std::string_view word) {
  for (; !list.empty(); list = cut(list, ' ').second) {
    if (cut(list, ' ').first == word) return true;
  }
  return false;
}

std::string_view pattern_of(const Route& route) {
  return cut(route.paths, ' ').first;
}

// Removes the first segment of `path`, and returns it without its slash.
std::string_view take_segment(std::string_view& path) {
  const std::string_view segment = cut(path.substr(1), '/').first;
  path.remove_prefix(1 + segment.size());
  return segment;
}

// Appends what the wildcards match to `names`.
bool matches(std::string_view pattern, std::string_view path, std::vector<std::string>& names) {
  if (!path.starts_with('/') || pattern == "**") return pattern == "**";
  bool decodes = false;
  while (!pattern.empty() && !path.empty()) {
    if (pattern == "/**") {
      names.emplace_back(path.substr(1));
      return true;
    }
    const std::string_view wanted = take_segment(pattern);
    std::string_view segment = take_segment(path);
    decodes = decodes || wanted == "{name}";
    const std::string decoded = decodes ? percent_decode(segment, false).value_or("") : "";
    if (decodes) segment = decoded;
    const bool wildcard = wanted == "*" || wanted.starts_with('{');
    if (wildcard ? segment.empty() : segment != wanted) return false;
    if (wanted == "{number}" && parse_unsigned(segment).value_or(UINT64_MAX) > UINT32_MAX)
      return false;
    if (wildcard) names.emplace_back(segment);
  }
  return pattern.empty() && path.empty();
}

bool nearly_matches(std::string_view pattern, std::string_view path) {
  while (!pattern.empty() && !path.empty()) {
    if (pattern == "/**") return true;
    const std::string_view wanted = take_segment(pattern);
    const std::string_view segment = take_segment(path);
    const bool encoded = segment.find('%') != std::string_view::npos;
    const bool same = encoded ? percent_decode(segment, false) == wanted : segment == wanted;
    if (wanted == "*" || wanted.starts_with('{') ? segment.empty() : !same) return false;
  }
  return pattern.empty() && (path.empty() || path == "/");
}

RouteMatch match_path(std::string_view path) {
  RouteMatch out;
  for (const Route& route : kRoutes) {
    out.route = &route;
    for (std::string_view rest = route.paths; !rest.empty(); rest = cut(rest, ' ').second) {
      out.names.clear();
      if (matches(cut(rest, ' ').first, path, out.names)) return out;
    }
  }
  return out;
}

void add_once(std::vector<std::string_view>& list, std::string_view word) {
  if (!contains(list, word)) list.push_back(word);
}

// "/v1/users" for all paths at or below it.
std::string_view collection_of(std::string_view path) {
  return path.substr(0, path.find('/', std::string_view("/v1/").size()));
}

// The message of a 404: the paths of the target's collection, or else all collections.
std::string known_paths_near(std::string_view target) {
  std::vector<std::string_view> siblings;
  std::vector<std::string_view> collections;
  for (const Route& route : kRoutes) {
    if (route.is(kFallback)) continue;
    const std::string_view pattern = pattern_of(route);
    const std::string_view collection = collection_of(pattern);
    if (collection == collection_of(cut(target, '?').first)) add_once(siblings, pattern);
    add_once(collections, pattern.starts_with("/v1/") ? collection : pattern);
  }
  return fmt::format("known: {}", fmt::join(siblings.empty() ? collections : siblings, ", "));
}

}  // namespace

std::vector<std::string_view> words_in(std::string_view list) {
  std::vector<std::string_view> out;
  for (; !list.empty(); list = cut(list, ' ').second)
    out.push_back(cut(list, ' ').first);
  return out;
}

std::vector<std::string_view> Route::parameter_names() const {
  std::vector<std::string_view> out = words_in(parameters);
  for (std::string_view& name : out)
    name = cut(name, '*').first;
  return out;
}

bool Route::takes(std::string_view parameter) const {
  const auto names = parameter_names();
  return contains(names, parameter);
}

bool Route::repeats(std::string_view parameter) const {
  return has_word(parameters, std::string(parameter) + "*");
}

namespace {

bool lacks_query(const Route& route, std::string_view target) {
  return route.is(kNeedsQuery) && target.find('?') == std::string_view::npos;
}

}  // namespace

std::span<const Route> route_table() {
  return kRoutes;
}

RouteMatch match_route(std::string_view method, std::string_view target) {
  const std::string_view path = cut(target, '?').first;
  RouteMatch out = match_path(path);
  for (const Route* route = out.route; route != std::end(kRoutes); ++route) {
    if (route->paths != out.route->paths || lacks_query(*route, target)) continue;
    if (route->methods == "*" || has_word(route->methods, method))
      return {route, true, std::move(out.names)};
  }
  return out;
}

const Route* nearest_route(const http::RequestHead& request) {
  const std::string_view method =
      request.method == "HEAD" ? std::string_view("GET") : std::string_view(request.method);
  const std::string_view path = cut(request.target, '?').first;
  for (const Route& route : kRoutes) {
    if (route.is(kFallback)) break;
    if (lacks_query(route, request.target)) continue;
    if (has_word(route.methods, method) && nearly_matches(pattern_of(route), path)) return &route;
  }
  return nullptr;
}

std::string allowed_methods(const Route& route) {
  std::vector<std::string_view> out;
  for (const std::string_view method : {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"}) {
    for (const Route& other : kRoutes) {
      if (other.paths == route.paths && has_word(other.methods, method)) add_once(out, method);
    }
  }
  return fmt::format("{}", fmt::join(out, ", "));
}

std::vector<std::string_view> operation_labels() {
  std::vector<std::string_view> out;
  for (const Route& route : kRoutes) {
    if (route.function.kv != nullptr) add_once(out, route.function.operation);
  }
  return out;
}

}  // namespace drumlin::api
