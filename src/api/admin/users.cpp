#include "api/admin/users.h"

#include <optional>
#include <span>
#include <utility>

#include "api/admin/keys.h"
#include "api/admin/tenant_scope.h"
#include "api/admin/user_details.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "auth/principal.h"
#include "base/text/text.h"

namespace drumlin::api {
namespace {

constexpr uint64_t kMaxUsersOfPage = 1000;

schema::User describe_user(const AdminCall& request, const store::UserTable& table,
                           const shard::UserRecord& user,
                           std::span<const identity::ShownKey> shown_keys, bool with_uses) {
  schema::User out{
      .name = user.name,
      .state = user.state == shard::UserState::kActive ? "active" : "disabled",
      .tenant = std::string(tenant_of_name(user.name)),
      .owner_id = auth::canonical_user_id(user.id, request.services.settings.root.access_key),
      .kind = std::string(kind_of_user(user)),
      .needs_policy = table.settings().strict || !user.identity.empty(),
      .inline_policies = describe_inline_policies(table, shard::EntityKind::kUser, user.name),
      .created = user.created,
      .policies = user.policies,
      .groups = shown_groups(user.groups)};
  for (const identity::ShownKey& key : shown_keys) {
    out.keys.push_back(describe_key(key, request.services.authenticator.now()));
    if (!with_uses) out.keys.back().last_used.reset();
  }
  if (!user.identity.empty()) out.identity = user.identity;
  if (user.last_sign_in != shard::Claims())
    out.last_sign_in = {shown_groups(user.last_sign_in.groups), user.last_sign_in.policies};
  if (user.identity == shard::kRoleIdentity) out.trust_policy = trust_policy_of(table, user);
  return out;
}

// `with_uses`: the last use of each key, which costs a read of its own. Yields.
Result<schema::UserList> describe_users(const AdminCall& request, const store::UserTable& table,
                                        const std::vector<const shard::UserRecord*>& users,
                                        bool with_uses) {
  std::vector<identity::ShownKey> keys;
  for (const shard::UserRecord* const user : users) {
    for (const shard::AccessKey& key : user->keys)
      keys.push_back({user, &key});
  }
  if (with_uses)
    DRUMLIN_TRY(identity::add_last_uses(request.services.store, table, keys, request.deadline()));
  schema::UserList out;
  std::span<const identity::ShownKey> rest = keys;
  for (const shard::UserRecord* const user : users) {
    out.users.push_back(
        describe_user(request, table, *user, rest.first(user->keys.size()), with_uses));
    rest = rest.subspan(user->keys.size());
  }
  return out;
}

}  // namespace

Result<Response> delete_user(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  return change_users(request, "user deleted", name, {shard::DeleteUser{name}});
}

Result<Response> set_user_state(const AdminCall& request, shard::UserState state) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  const char* const what = state == shard::UserState::kActive ? "user enabled" : "user disabled";
  return change_users(request, what, name, {shard::SetUserState{name, state}});
}

Result<Response> list_users(const AdminCall& request) {
  const auto search = request.parameter("search");
  const auto after = request.parameter("after");
  const auto given_limit = request.parameter("limit");
  const uint64_t limit = given_limit ? parse_unsigned(*given_limit).value_or(0) : kMaxUsersOfPage;
  if (limit < 1 || limit > kMaxUsersOfPage)
    return request.bad_request("limit is a number from 1 to 1000");
  const auto with_uses = request.flag("last_used");
  if (!with_uses) return request.bad_request("last_used is true or false");
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const TenantScope scope(request);
  std::vector<const shard::UserRecord*> visible;
  const bool is_paged = search || after || given_limit;
  bool truncated = false;
  if (is_paged) {
    const std::string part = lower(search.value_or(""));
    for_each_named(table->users_by_name(), scope.has_all() ? std::string_view() : scope.own(),
                   after.value_or(""), [&](const shard::UserRecord& user) {
                     if (lower(user.name).find(part) == std::string::npos) return true;
                     truncated = visible.size() == limit;
                     if (!truncated) visible.push_back(&user);
                     return !truncated;
                   });
  } else {
    for (const shard::UserRecord& user : table->users()) {
      if (scope.has(user.name)) visible.push_back(&user);
    }
  }
  DRUMLIN_ASSIGN(schema::UserList out, describe_users(request, *table, visible, *with_uses));
  if (is_paged) out.truncated = truncated;
  return respond_with(out);
}

Result<Response> show_user(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const shard::UserRecord* const user = table->user(name);
  if (user == nullptr) return Status(Code::kNotFound, "no user \"" + name + "\"");
  DRUMLIN_ASSIGN(const auto one, describe_users(request, *table, {user}, /*with_uses=*/true));
  return respond_with(one.users.front());
}

Result<Response> create_user(const AdminCall& request) {
  DRUMLIN_ASSIGN(const std::string given, read_name(request.body));
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(given));
  request.note.resource = "/v1/users/" + name;
  DRUMLIN_TRY(try_change(request, "user created", name, {shard::CreateUser{name}}));
  const auto table = request.users_now();
  const shard::UserRecord* const user = table.ok() ? (*table)->user(name) : nullptr;
  // It was made, whatever came between.
  if (user == nullptr) return json_response({{"name", name}, {"state", "active"}}, 201);
  return respond_with(describe_user(request, **table, *user, {}, false), 201);
}

}  // namespace drumlin::api
