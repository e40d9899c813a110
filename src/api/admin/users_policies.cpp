// The routes of policies and groups.
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "api/admin/tenant_scope.h"
#include "api/admin/users.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/json_reader.h"
#include "auth/policy/user_policy.h"
#include "base/text/text.h"
#include "base/text/utc.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

const auth::BuiltInPolicy* built_in(std::string_view name) {
  const auto& all = auth::built_in_policies();
  const auto found = std::find_if(
      all.begin(), all.end(), [&](const auto& each) { return each.name == without_tenant(name); });
  return found == all.end() ? nullptr : &*found;
}

json::object object_of(const shard::PolicyRecord& policy, const store::UserTable& table) {
  json::array users;
  json::array groups;
  for (const shard::UserRecord& user : table.users()) {
    if (contains(user.policies, policy.name)) users.emplace_back(user.name);
  }
  for (const shard::GroupRecord& group : table.groups()) {
    if (contains(group.policies, policy.name)) groups.emplace_back(group.name);
  }
  return {{"name", policy.name},
          {"changed", rfc3339(policy.changed)},
          {"users", std::move(users)},
          {"groups", std::move(groups)}};
}

json::object object_of(const shard::GroupRecord& group, const store::UserTable& table) {
  json::array members;
  for (const shard::UserRecord& user : table.users()) {
    if (contains(user.groups, group.name)) members.emplace_back(user.name);
  }
  return {{"name", group.name},
          {"created", rfc3339(group.created)},
          {"members", std::move(members)},
          {"policies", json::value_from(group.policies)}};
}

template <typename Record>
const Record* find_named(const std::vector<Record>& all, const std::string& name) {
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Record& each) { return each.name == name; });
  return found == all.end() ? nullptr : &*found;
}

// A built-in policy is stored as an ordinary one when it is first attached.
void change_attachment(const AdminCall& request, bool of_group) {
  const TenantScope scope(request);
  const auto holder = scope.resolve(request.names[0]);
  const auto policy = holder ? scope.resolve(request.names[1], *holder) : std::nullopt;
  if (!holder || !policy) return;
  const bool attached = request.exchange.head().method == "PUT";
  const auth::BuiltInPolicy* const own = attached ? built_in(*policy) : nullptr;
  if (own != nullptr) {
    const auto table = request.users_now();
    if (!table.ok()) return answer_failure(request.exchange, table.status());
    if (find_named((*table)->policies(), *policy) == nullptr &&
        !try_change(request, "policy written", *policy,
                    {shard::PutPolicy{*policy, std::string(own->text)}})) {
      return;
    }
  }
  change_users(request, attached ? "policy attached" : "policy detached", *holder,
               {shard::AttachPolicy{*policy, *holder, of_group, attached}});
}

}  // namespace

void show_policy(const AdminCall& request) {
  const auto name = TenantScope(request).resolve(request.names[0]);
  if (!name) return;
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const shard::PolicyRecord* const policy = find_named((*table)->policies(), *name);
  const auth::BuiltInPolicy* const own = built_in(*name);
  if (policy == nullptr && own == nullptr)
    return answer_error(request.exchange, 404, "NotFound", "no policy \"" + *name + "\"");
  answer(request.exchange, 200, kJson, policy != nullptr ? policy->text : own->text);
}

void list_policies(const AdminCall& request) {
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const TenantScope scope(request);
  json::array policies;
  for (const shard::PolicyRecord& policy : (*table)->policies()) {
    if (scope.has(policy.name)) policies.push_back(object_of(policy, **table));
  }
  for (const auth::BuiltInPolicy& each : auth::built_in_policies()) {
    const std::string name = name_in_tenant(scope.own(), each.name);
    if (find_named((*table)->policies(), name) != nullptr) continue;
    policies.push_back(json::object{
        {"name", name}, {"changed", nullptr}, {"users", json::array()}, {"groups", json::array()}});
  }
  answer(request.exchange, 200, kJson, line(json::object{{"policies", std::move(policies)}}));
}

void put_policy(const AdminCall& request) {
  const auto name = TenantScope(request).resolve(request.names[0]);
  if (!name) return;
  std::string text = drumlin::text_of(request.body);
  if (const Status syntax = check_json_syntax(text); !syntax.ok())
    return answer_error(request.exchange, 400, "MalformedPolicy", syntax.message());
  std::string detail;
  const auto policy = auth::UserPolicy::parse_new(text, &detail);
  if (!policy.ok()) {
    return answer_error(request.exchange, 400, "MalformedPolicy",
                        policy.status().message() + (detail.empty() ? "" : " (" + detail + ")"));
  }
  change_users(request, "policy written", *name, {shard::PutPolicy{*name, std::move(text)}});
}

void delete_policy(const AdminCall& request) {
  if (const auto name = TenantScope(request).resolve(request.names[0]))
    change_users(request, "policy deleted", *name, {shard::DeletePolicy{*name}});
}

void delete_group(const AdminCall& request) {
  if (const auto name = TenantScope(request).resolve(request.names[0]))
    change_users(request, "group deleted", *name, {shard::DeleteGroup{*name}});
}

void change_membership(const AdminCall& request) {
  const TenantScope scope(request);
  const auto group = scope.resolve(request.names[0]);
  const auto user = group ? scope.resolve(request.names[1], *group) : std::nullopt;
  if (!group || !user) return;
  const bool joins = request.exchange.head().method == "PUT";
  change_users(request, joins ? "user joined a group" : "user left a group", *user,
               {shard::JoinGroup{*group, *user, joins}});
}

void show_group(const AdminCall& request) {
  const auto name = TenantScope(request).resolve(request.names[0]);
  if (!name) return;
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const shard::GroupRecord* const group = (*table)->group(*name);
  if (group == nullptr)
    return answer_error(request.exchange, 404, "NotFound", "no group \"" + *name + "\"");
  answer(request.exchange, 200, kJson, line(object_of(*group, **table)));
}

void list_groups(const AdminCall& request) {
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const TenantScope scope(request);
  json::array groups;
  for (const shard::GroupRecord& group : (*table)->groups()) {
    if (scope.has(group.name)) groups.push_back(object_of(group, **table));
  }
  answer(request.exchange, 200, kJson, line(json::object{{"groups", std::move(groups)}}));
}

void create_group(const AdminCall& request) {
  const auto given = read_name(request.exchange, request.body);
  const auto name = given ? TenantScope(request).resolve(*given) : std::nullopt;
  if (!name) return;
  request.note.resource = "/v1/groups/" + *name;
  if (try_change(request, "group created", *name, {shard::CreateGroup{*name}}))
    answer(request.exchange, 201, kJson, line(json::object{{"name", *name}}));
}

void change_user_policy(const AdminCall& request) {
  change_attachment(request, /*of_group=*/false);
}

void change_group_policy(const AdminCall& request) {
  change_attachment(request, /*of_group=*/true);
}

}  // namespace drumlin::api
