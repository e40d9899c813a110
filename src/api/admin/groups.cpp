// The routes of groups.
#include <fmt/format.h>

#include <utility>

#include "api/admin/tenant_scope.h"
#include "api/admin/user_details.h"
#include "api/admin/users.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "base/text/group_name.h"

namespace drumlin::api {
namespace {

struct GroupMembers {
  explicit GroupMembers(const store::UserTable& table)
      : added(holders_in(table.users(), &shard::UserRecord::groups)) {
    for (const shard::UserRecord& user : table.users()) {
      for (const std::string& group : user.last_sign_in.groups)
        signed_in[group].emplace_back(user.name);
    }
  }
  Holders added;
  Holders signed_in;
};

schema::Group describe_group(const store::UserTable& table, const shard::GroupRecord& group,
                             GroupMembers& members) {
  return {.name = shown_group(group.name),
          .state = group.disabled ? "disabled" : "active",
          .created = group.created,
          .members = std::move(members.added[group.name]),
          .signed_in_members = std::move(members.signed_in[group.name]),
          .inline_policies = describe_inline_policies(table, shard::EntityKind::kGroup, group.name),
          .policies = group.policies};
}

// Explains two refusals that the shard would give without their remedy.
Status check_new_group(const AdminCall& request, const std::string& given,
                       const std::string& stored) {
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const std::string_view tenant = tenant_of_name(stored);
  if (tenant != kDefaultTenant && table->tenant(tenant) == nullptr) {
    return {Code::kInvalidArgument,
            fmt::format("a name with a slash is TENANT/NAME, and there is no tenant \"{}\". For a "
                        "group with a slash in its name, write \"{}/{}\"",
                        tenant, TenantScope(request).own(), given)};
  }
  const std::string name = name_of_group(stored);
  if (table->has_journal() || shard::valid_user_name(name) || !valid_group_name(name)) return {};
  return {Code::kInvalidArgument,
          "until all nodes are upgraded, a group's name is 1 to 64 letters, digits or one of "
          "+ = , . @ _ -"};
}

}  // namespace

Result<Response> delete_group(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve_group(request.names[0]));
  return change_users(request, "group deleted", name, {shard::DeleteGroup{name}});
}

Result<Response> set_group_state(const AdminCall& request, shard::UserState state) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve_group(request.names[0]));
  const char* const what = state == shard::UserState::kActive ? "group enabled" : "group disabled";
  return change_users(request, what, name, {shard::SetUserState{name, state, /*of_group=*/true}});
}

Result<Response> change_membership(const AdminCall& request) {
  const TenantScope scope(request);
  DRUMLIN_ASSIGN(const auto group, scope.resolve_group(request.names[0]));
  DRUMLIN_ASSIGN(const auto user, scope.resolve(request.names[1], group));
  const bool joins = request.exchange.head().method == "PUT";
  return change_users(request, joins ? "user joined a group" : "user left a group", user,
                      {shard::JoinGroup{group, user, joins}});
}

Result<Response> show_group(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve_group(request.names[0]));
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const shard::GroupRecord* const group = table->group(name);
  if (group == nullptr) return Status(Code::kNotFound, "no group \"" + shown_group(name) + "\"");
  GroupMembers members(*table);
  return respond_with(describe_group(*table, *group, members));
}

Result<Response> list_groups(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const TenantScope scope(request);
  schema::GroupList out;
  GroupMembers members(*table);
  for (const shard::GroupRecord& group : table->groups()) {
    if (scope.has(group.name)) out.groups.push_back(describe_group(*table, group, members));
  }
  return respond_with(out);
}

Result<Response> create_group(const AdminCall& request) {
  DRUMLIN_ASSIGN(const std::string given, read_name(request.body));
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve_group(given));
  request.note.resource = "/v1/groups/" + shown_group(name);
  DRUMLIN_TRY(check_new_group(request, given, name));
  DRUMLIN_TRY(try_change(request, "group created", name, {shard::CreateGroup{name}}));
  return json_response({{"name", shown_group(name)}}, 201);
}

}  // namespace drumlin::api
