// GET /v1/users/NAME/allowed: asks the code that judges real requests, in the user's name.
#include <boost/json.hpp>

#include "api/admin/tenant_scope.h"
#include "api/admin/user_details.h"
#include "api/admin/users.h"
#include "api/answers.h"
#include "auth/session_token.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::api {
namespace {

// kPermissionDenied with the reason, or an error of the store.
Status judge_in_bucket(const AdminCall& request, const auth::Access& access,
                       const std::string& bucket, const std::string& key) {
  store::Store& store = request.services.store;
  const store::Call call{request.deadline(), access};
  Status may = store.ask(store::CheckBucket{bucket, key, {}, /*conclusive=*/true}, call).status();
  if (may.is(Code::kNotFound))
    return {Code::kPermissionDenied, "there is no such bucket or namespace"};
  if (!may.is(Code::kPermissionDenied) || key.empty()) return may;
  // The object's own ACL or tags may allow it.
  DRUMLIN_ASSIGN(const auto got, store.ask(store::GetObject{bucket, key, false}, call));
  if (got.found) return {};
  return {Code::kPermissionDenied, "no policy allows it"};
}

Status judge(const AdminCall& request, const auth::Access& access, const std::string& bucket,
             const std::string& key) {
  const bool creates = access.action == "s3:CreateBucket" || access.action == "kv:CreateNamespace";
  if (bucket.empty() || creates) return auth::authorize(access, {bucket});
  Status may = judge_in_bucket(request, access, bucket, key);
  if (!may.is(Code::kPermissionDenied)) return may;
  // The reason would show another tenant's policy, and whether its object exists.
  const Status visible = request.ask(store::GetBucket{bucket}).status();
  if (visible.is(Code::kPermissionDenied))
    return {Code::kPermissionDenied, "it belongs to another tenant"};
  return visible.ok() || visible.is(Code::kNotFound) ? may : visible;
}

constexpr std::string_view kCheckedSession = "access-check";

// Roles and users of single sign-on always call with a session, which conditions can test.
auth::Principal principal_to_check(const store::UserTable& table, const shard::UserRecord& user,
                                   WallTime now) {
  auth::Principal out = table.principal(user, user.last_sign_in);
  if (user.identity.empty()) return out;
  auth::Credential credential;
  credential.session = auth::Session();
  credential.session->name = kCheckedSession;
  out.credential = std::make_shared<const auth::Credential>(std::move(credential));
  out.token_issued = now;
  return out;
}

// Empty if the user, with that key if there is one, can send requests.
std::string_view why_locked_out(const shard::UserRecord& user, const shard::AccessKey* key,
                                WallTime now) {
  if (user.state != shard::UserState::kActive) return "the user is disabled";
  if (key == nullptr) return {};
  if (key->state != shard::UserState::kActive) return "the key is disabled";
  return key->has_expired(now) ? "the key has expired" : "";
}

}  // namespace

Result<Response> check_access(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  const auto action = auth::Action::named(request.parameter("action").value_or(""));
  if (!action) {
    return request.bad_request(
        "wanted: ?action=A with one action of policies, such as s3:GetObject");
  }
  const std::string_view service = cut(action->name(), ':').first;
  const std::string bucket = request.parameter("bucket").value_or("");
  const std::string space = request.parameter("namespace").value_or("");
  const std::string key = request.parameter("key").value_or("");
  const bool of_key =
      auth::is_object_action(action->name()) || auth::is_value_action(action->name());
  if (bucket.empty() == (service == "s3") || space.empty() == (service == "kv") ||
      key.empty() == of_key || shard::is_namespace(bucket)) {
    return request.bad_request(std::string(action->name()) + " needs " +
                               (service == "s3"   ? "a bucket"
                                : service == "kv" ? "a namespace"
                                                  : "no bucket or namespace,") +
                               (of_key ? " and a key" : " and no key"));
  }
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const shard::UserRecord* const user = table->user(name);
  if (user == nullptr) return Status(Code::kNotFound, "no user \"" + name + "\"");
  const Services& services = request.services;
  const auto access_key = request.parameter("access_key");
  const auto holder = access_key ? table->key(*access_key) : std::nullopt;
  if (access_key && (!holder || holder->user != user))
    return Status(Code::kNotFound, "\"" + name + "\" has no access key \"" + *access_key + "\"");
  const WallTime now = services.authenticator.now();
  auth::Access access{holder ? table->principal(*holder) : principal_to_check(*table, *user, now),
                      *action};
  access.in.context = policy_context(request.exchange, access.who, services.settings, now);
  const std::string_view locked_out = why_locked_out(*user, holder ? holder->key : nullptr, now);
  const Status may =
      !locked_out.empty()
          ? Status(Code::kPermissionDenied, std::string(locked_out))
          : judge(request, access, space.empty() ? bucket : shard::bucket_of_namespace(space), key);
  if (!may.is(Code::kPermissionDenied)) DRUMLIN_TRY(may);
  std::string reason = may.ok() ? "a policy, an ACL or ownership allows it, and no policy denies it"
                                : observe::json_safe(may.message());
  if (user->identity == shard::kRoleIdentity)
    reason += ". This is for a new session named \"" + std::string(kCheckedSession) + "\"";
  if (kind_of_user(*user) == "sso_user" && !holder) {
    reason += user->last_sign_in == shard::Claims()
                  ? ". No sign-in with groups or policies is on record, so a token's do not count"
                  : ". The groups and policies of the user's last sign-in count";
  }
  return respond_with(schema::AccessDecision{may.ok(), reason});
}

}  // namespace drumlin::api
