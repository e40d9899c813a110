// GET /v1/users/NAME/allowed: asks the code that judges real requests, in the user's name.
#include <boost/json.hpp>

#include "api/admin/tenant_scope.h"
#include "api/admin/users.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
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

}  // namespace

void check_access(const AdminCall& request) {
  const auto name = TenantScope(request).resolve(request.names[0]);
  if (!name) return;
  const auto action = auth::Action::named(request.parameter("action").value_or(""));
  if (!action) {
    return answer_error(request.exchange, 400, "BadRequest",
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
    return answer_error(request.exchange, 400, "BadRequest",
                        std::string(action->name()) + " needs " +
                            (service == "s3"   ? "a bucket"
                             : service == "kv" ? "a namespace"
                                               : "no bucket or namespace,") +
                            (of_key ? " and a key" : " and no key"));
  }
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const shard::UserRecord* const user = (*table)->user(*name);
  if (user == nullptr)
    return answer_error(request.exchange, 404, "NotFound", "no user \"" + *name + "\"");
  const Services& services = request.services;
  auth::Access access{(*table)->principal(*user), *action};
  access.in.context =
      policy_context(request.exchange, access.who, services.settings, services.authenticator.now());
  const Status may =
      user->state != shard::UserState::kActive
          ? Status(Code::kPermissionDenied, "the user is disabled")
          : judge(request, access, space.empty() ? bucket : shard::bucket_of_namespace(space), key);
  if (!may.ok() && !may.is(Code::kPermissionDenied)) return answer_failure(request.exchange, may);
  std::string reason = may.ok() ? "a policy, an ACL or ownership allows it, and no policy denies it"
                                : observe::json_safe(may.message());
  if (!user->identity.empty())
    reason += ". Groups and policies from a token's claims do not count here";
  answer(request.exchange, 200, kJson,
         line(boost::json::object{{"allowed", may.ok()}, {"reason", reason}}));
}

}  // namespace drumlin::api
