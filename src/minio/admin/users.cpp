// `mc admin user`, `user svcacct` and `accesskey`.
//
// A user of MinIO is a user with an access key of the same name. Its service accounts are its other
// keys. Root has no record that could hold keys, so each of its service accounts gets a user.
#include <boost/json.hpp>
#include <utility>

#include "auth/new_key.h"
#include "base/hash/digest.h"
#include "base/text/role_name.h"
#include "minio/admin/policies.h"
#include "minio/admin/requests.h"
#include "minio/admin/routes.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

// Followed by the access key.
constexpr std::string_view kRootKeyUserPrefix = "minio.root-";

bool holds_root_key(const shard::UserRecord& user) {
  return user.name.starts_with(kRootKeyUserPrefix);
}

bool is_service_account(const shard::UserRecord& user, const shard::AccessKey& key) {
  return key.id != without_tenant(user.name);
}

shard::UserState state_for(bool enabled) {
  return enabled ? shard::UserState::kActive : shard::UserState::kDisabled;
}

// Checked before the first change, so that a refused request changes nothing.
Status check_key(AdminCall& call, const std::string& access_key, const std::string& secret) {
  const std::string rule = shard::describe_valid_keys(shard::kImports);
  if (!shard::valid_access_key(access_key, shard::kImports))
    return call.refuse({400, "XMinioAdminInvalidAccessKey"}, rule);
  if (!shard::valid_secret(secret, shard::kImports))
    return call.refuse({400, "XMinioAdminInvalidSecretKey"}, rule);
  return {};
}

bool is_in_use(const AdminCall& call, const std::string& access_key) {
  return access_key == call.shared.root.access_key || call.table->key(access_key).has_value();
}

// No command changes a secret, so the key is missing for a moment.
Status replace_secret(const AdminCall& call, const store::UserTable::Found& old,
                      const std::string& secret) {
  if (constant_time_equal(old.key->secret, secret)) return {};
  const std::string& id = old.key->id;
  DRUMLIN_TRY(call.change({shard::DeleteKey{id}}));
  Status created = call.change({shard::CreateKey{old.user->name, id, secret}});
  // Below the feature level kImports, the shard refuses secrets that check_key() accepts.
  if (created.is(Code::kInvalidArgument))
    DRUMLIN_TRY(call.change({shard::CreateKey{old.user->name, id, old.key->secret}}));
  if (old.key->state != shard::UserState::kActive)
    DRUMLIN_TRY(call.change({shard::SetKeyState{id, old.key->state}}));
  return created;
}

// The key comes last, so that no request is accepted before `prepare` has limited the rights. A
// user without keys may be left from an interrupted request, and is prepared again.
template <typename Prepare>
Status create_with_key(const AdminCall& call, const shard::CreateKey& key, const Prepare& prepare) {
  const shard::UserRecord* const present = call.table->user(key.user);
  if (present == nullptr) DRUMLIN_TRY(call.change({shard::CreateUser{key.user}}));
  Status done = present == nullptr || present->keys.empty() ? prepare() : Status();
  if (done.ok()) done = call.change({key});
  const bool refused =
      done.is(Code::kInvalidArgument) || done.is(Code::kTooLarge) || done.is(Code::kAlreadyExists);
  if (refused && present == nullptr)
    call.change({shard::DeleteUser{key.user}}).ignore();  // without keys it is harmless
  return done;
}

json::object describe_user(const shard::UserRecord& user) {
  json::array groups;
  for (const std::string& group : user.groups)
    groups.emplace_back(without_tenant(group));
  return {{"status", user.state == shard::UserState::kActive ? "enabled" : "disabled"},
          {"policyName", shown_policies(user.policies)},
          {"memberOf", std::move(groups)}};
}

json::object describe_key(const AdminCall& call, const shard::UserRecord& user,
                          const shard::AccessKey& key) {
  const std::string_view root = call.shared.root.access_key;
  return {{"accessKey", key.id},
          {"parentUser", holds_root_key(user) ? root : without_tenant(user.name)},
          {"accountStatus", key.state == shard::UserState::kActive ? "on" : "off"},
          {"impliedPolicy", true},
          {"expiration", "1970-01-01T00:00:00Z"}};
}

// Returns null for root. Without a name, it is the caller.
Result<const shard::UserRecord*> find_parent(AdminCall& call, const std::string& name) {
  const shard::UserRecord* const root = nullptr;
  const auth::Principal& who = call.access.who;
  if (name.empty() && who.is_root()) return root;
  if (call.tenant() == kDefaultTenant && name == call.shared.root.access_key) return root;
  DRUMLIN_ASSIGN(const shard::UserRecord* const user,
                 call.find_user(name.empty() ? without_tenant(who.name) : name));
  return holds_root_key(*user) ? root : user;
}

Result<store::UserTable::Found> find_service_account(AdminCall& call) {
  const auto found = call.table->key(call.parameter("accessKey"));
  if (found && call.in_tenant(found->user->name) && is_service_account(*found->user, *found->key))
    return *found;
  return call.refuse({404, "XMinioInvalidIAMCredentials"}, "the access key does not exist");
}

}  // namespace

// For an existing user it sets the secret and the status.
Result<std::string> add_user(AdminCall& call) {
  const std::string name = call.parameter("accessKey");
  DRUMLIN_ASSIGN(const UserRequest request, parse_user_request(call.body));
  DRUMLIN_TRY(check_key(call, name, request.secret_key));
  DRUMLIN_ASSIGN(const std::string user, call.stored_name(name));
  const auto old = call.table->key(name);
  if (name.starts_with(kRootKeyUserPrefix) ||
      (old ? old->user->name != user : is_in_use(call, name))) {
    return call.refuse({403, "XMinioInvalidIAMCredentials"},
                       "\"" + name + "\" is reserved, or in use as an access key: choose another");
  }
  const shard::SetUserState state{user, state_for(request.enabled)};
  const shard::UserRecord* const present = call.table->user(user);
  if (old) {
    DRUMLIN_TRY(replace_secret(call, *old, request.secret_key));
    if (old->key->state != shard::UserState::kActive)
      DRUMLIN_TRY(call.change({shard::SetKeyState{name, shard::UserState::kActive}}));
  } else {
    const auto restrict_user = [&] {
      if (!request.enabled) DRUMLIN_TRY(call.change({state}));
      return attach_no_rights(call, user);
    };
    DRUMLIN_TRY(create_with_key(call, {user, name, request.secret_key}, restrict_user));
  }
  if (present != nullptr && present->state != state.state) DRUMLIN_TRY(call.change({state}));
  return std::string();
}

Result<std::string> remove_user(AdminCall& call) {
  DRUMLIN_ASSIGN(const shard::UserRecord* const user, call.find_user(call.parameter("accessKey")));
  if (user->name == call.access.who.name && !call.access.who.is_root())
    return Status(Code::kInvalidArgument, "a user cannot remove itself: ask another administrator");
  const Status removed = call.change({shard::DeleteUser{user->name}});
  if (removed.is(Code::kFailedPrecondition)) return removed.with_suffix(", or disable the user");
  DRUMLIN_TRY(removed);
  return std::string();
}

Result<std::string> list_users(AdminCall& call) {
  json::object out;
  for (const shard::UserRecord& user : call.table->users()) {
    if (call.in_tenant(user.name) && !is_role_name(user.name) && !holds_root_key(user))
      out[without_tenant(user.name)] = describe_user(user);
  }
  return json::serialize(out);
}

Result<std::string> show_user(AdminCall& call) {
  DRUMLIN_ASSIGN(const shard::UserRecord* const user, call.find_user(call.parameter("accessKey")));
  return json::serialize(describe_user(*user));
}

Result<std::string> set_user_status(AdminCall& call) {
  DRUMLIN_ASSIGN(const bool enabled, parse_enabled(call.parameter("status")));
  DRUMLIN_ASSIGN(const shard::UserRecord* const user, call.find_user(call.parameter("accessKey")));
  DRUMLIN_TRY(call.change({shard::SetUserState{user->name, state_for(enabled)}}));
  return std::string();
}

Result<std::string> add_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const KeyRequest request, parse_key_request(call.body));
  auth::Credentials key = auth::new_key(call.random(auth::kNewKeyRandomBytes));
  if (!request.access_key.empty()) key.access_key = request.access_key;
  if (!request.secret_key.empty()) key.secret_key = request.secret_key;
  DRUMLIN_TRY(check_key(call, key.access_key, key.secret_key));
  DRUMLIN_ASSIGN(const shard::UserRecord* const parent, find_parent(call, request.user));
  const std::string user =
      parent != nullptr ? parent->name : std::string(kRootKeyUserPrefix) + key.access_key;
  call.subjects = {"user " + user, "key " + key.access_key};
  if (is_in_use(call, key.access_key) || key.access_key == without_tenant(user)) {
    return call.refuse({400, "XMinioIAMServiceAccountNotAllowed"},
                       "the access key is already in use: choose another");
  }
  const shard::CreateKey create{user, key.access_key, key.secret_key};
  DRUMLIN_TRY(parent != nullptr ? call.change({create}) : create_with_key(call, create, [&] {
    return attach_all_rights(call, user);
  }));
  const json::object credentials{{"accessKey", key.access_key},
                                 {"secretKey", key.secret_key},
                                 {"expiration", "1970-01-01T00:00:00Z"}};
  return json::serialize(json::object{{"credentials", credentials}});
}

Result<std::string> remove_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const store::UserTable::Found found, find_service_account(call));
  DRUMLIN_TRY(call.change({shard::DeleteKey{found.key->id}}));
  if (holds_root_key(*found.user) && found.user->keys.size() == 1)
    call.change({shard::DeleteUser{found.user->name}}).ignore();  // it stays if it owns buckets
  return std::string();
}

Result<std::string> list_keys(AdminCall& call) {
  DRUMLIN_ASSIGN(const shard::UserRecord* const parent, find_parent(call, call.parameter("user")));
  json::array accounts;
  for (const shard::UserRecord& user : call.table->users()) {
    if (parent != nullptr ? &user != parent : !holds_root_key(user)) continue;
    for (const shard::AccessKey& key : user.keys) {
      if (is_service_account(user, key)) accounts.push_back(describe_key(call, user, key));
    }
  }
  return json::serialize(json::object{{"accounts", std::move(accounts)}});
}

Result<std::string> show_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const store::UserTable::Found found, find_service_account(call));
  json::object out = describe_key(call, *found.user, *found.key);
  out.erase("expiration");  // here MinIO omits it for a key that does not expire
  return json::serialize(out);
}

Result<std::string> update_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const KeyUpdate update, parse_key_update(call.body));
  DRUMLIN_ASSIGN(const store::UserTable::Found found, find_service_account(call));
  if (!update.secret_key.empty()) {
    DRUMLIN_TRY(check_key(call, found.key->id, update.secret_key));
    call.subjects.emplace_back("new secret");
    DRUMLIN_TRY(replace_secret(call, found, update.secret_key));
  }
  if (update.enabled) {
    call.subjects.emplace_back(*update.enabled ? "enable" : "disable");
    DRUMLIN_TRY(call.change({shard::SetKeyState{found.key->id, state_for(*update.enabled)}}));
  }
  return std::string();
}

}  // namespace drumlin::minio
