// The routes of policies.
#include <algorithm>
#include <utility>

#include "api/admin/tenant_scope.h"
#include "api/admin/users.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/json_reader.h"
#include "auth/policy/user_policy.h"
#include "base/search.h"
#include "base/text/group_name.h"
#include "base/text/text.h"

namespace drumlin::api {
namespace {

const auth::BuiltInPolicy* built_in(std::string_view name) {
  const auto& all = auth::built_in_policies();
  return find_named(all, without_tenant(name));
}

// A text that another request has written meanwhile stays.
Status store_built_in(const AdminCall& request, const std::string& name,
                      const auth::BuiltInPolicy& policy) {
  const shard::PutPolicy put{.policy = name, .text = std::string(policy.text), .only_new = true};
  const Status stored = request.ask(store::ChangeUsers{put}).status();
  if (stored.is(Code::kAborted)) return {};
  if (stored.ok()) request.services.observer.log.info("users", "policy written", {{"of", name}});
  return translate_change_error(request, stored, "InUse");
}

// A built-in policy is stored as an ordinary one when it is first attached.
Result<Response> change_attachment(const AdminCall& request, bool of_group) {
  const TenantScope scope(request);
  DRUMLIN_ASSIGN(const auto holder, of_group ? scope.resolve_group(request.names[0])
                                             : scope.resolve(request.names[0]));
  DRUMLIN_ASSIGN(const auto policy, scope.resolve(request.names[1], holder));
  const bool attached = request.exchange.head().method == "PUT";
  const auth::BuiltInPolicy* const own = attached ? built_in(policy) : nullptr;
  if (own != nullptr) {
    DRUMLIN_ASSIGN(const auto table, request.users_now());
    if (table->policies().find(policy) == nullptr)
      DRUMLIN_TRY(store_built_in(request, policy, *own));
  }
  return change_users(request, attached ? "policy attached" : "policy detached", holder,
                      {shard::AttachPolicy{policy, holder, of_group, attached}});
}

}  // namespace

Response with_warnings(Response response, std::string_view policy) {
  const auto parsed = auth::UserPolicy::parse(policy);
  const auto warnings = parsed.ok() ? parsed->warnings() : std::vector<std::string>();
  if (!warnings.empty())
    response.head.headers.append(auth::kWarningHeader, auth::warning_header_value(warnings));
  return response;
}

Result<Response> show_policy(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const shard::PolicyRecord* const policy = table->policies().find(name);
  const auth::BuiltInPolicy* const own = built_in(name);
  if (policy == nullptr && own == nullptr)
    return Status(Code::kNotFound, "no policy \"" + name + "\"");
  return text_response(std::string(policy != nullptr ? policy->text : own->text));
}

Result<Response> list_policies(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const TenantScope scope(request);
  schema::PolicyList out;
  Holders users = holders_in(table->users(), &shard::UserRecord::policies);
  Holders groups;
  for (const shard::GroupRecord& group : table->groups()) {
    for (const std::string& policy : group.policies)
      groups[policy].emplace_back(shown_group(group.name));
  }
  for (const store::StoredPolicy& policy : table->policies()) {
    if (!scope.has(policy.name)) continue;
    out.policies.push_back({policy.name, policy.changed, std::move(users[policy.name]),
                            std::move(groups[policy.name]), policy.parsed.warnings()});
  }
  for (const auth::BuiltInPolicy& each : auth::built_in_policies()) {
    const std::string name = name_in_tenant(scope.own(), each.name);
    if (table->policies().find(name) == nullptr) out.policies.push_back({name});
  }
  return respond_with(out);
}

Result<Response> put_policy(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  const std::string text = drumlin::text_of(request.body);
  if (const Status syntax = check_json_syntax(text); !syntax.ok())
    return request.refuse(400, "MalformedPolicy", syntax.message());
  std::string detail;
  const auto policy = auth::UserPolicy::parse_new(text, &detail);
  if (!policy.ok()) {
    return request.refuse(400, "MalformedPolicy",
                          policy.status().message() + (detail.empty() ? "" : " (" + detail + ")"));
  }
  DRUMLIN_TRY(try_change(request, "policy written", name, {shard::PutPolicy{name, text}}));
  return with_warnings(no_content(), text);
}

Result<Response> delete_policy(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  return change_users(request, "policy deleted", name, {shard::DeletePolicy{name}});
}

Result<Response> change_user_policy(const AdminCall& request) {
  return change_attachment(request, /*of_group=*/false);
}

Result<Response> change_group_policy(const AdminCall& request) {
  return change_attachment(request, /*of_group=*/true);
}

}  // namespace drumlin::api
