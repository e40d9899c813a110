// `mc admin user svcacct` and `mc admin accesskey`. KeyManager decides who may use them.
#include "minio/admin/keys.h"

#include <boost/json.hpp>
#include <map>
#include <utility>

#include "auth/new_key.h"
#include "auth/session_token.h"
#include "base/text/role_name.h"
#include "base/text/utc.h"
#include "minio/admin/policies.h"
#include "minio/admin/requests.h"
#include "minio/admin/routes.h"
#include "minio/policy_translation.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

identity::KeyManager keys_in(const AdminCall& call, store::UserTablePtr table) {
  return identity::KeyManager({call.store, std::move(table), call.access.who, call.access.in,
                               call.shared.root.access_key, call.runtime.clock().wall(),
                               call.deadline()});
}

bool is_service_account(const shard::UserRecord& user, const shard::AccessKey& key) {
  return key.id != without_tenant(user.name);
}

Status may_do(const AdminCall& call, auth::Action action) {
  return auth::authorize(call.access.who, action, {}, call.access.in);
}

// MinIO writes 1970 for a key that does not expire.
std::string expiration_of(const shard::KeyDetails& details) {
  return details.expires == WallTime() ? "1970-01-01T00:00:00Z" : rfc3339(details.expires);
}

json::object describe_key(const AdminCall& call, const shard::UserRecord& user,
                          const shard::AccessKey& key) {
  const std::string_view root = call.shared.root.access_key;
  const shard::KeyDetails& details = key.details;
  json::object out{{"accessKey", key.id},
                   {"parentUser", holds_root_key(user) ? root : without_tenant(user.name)},
                   {"accountStatus", key.state == shard::UserState::kActive ? "on" : "off"},
                   {"impliedPolicy", details.policy.empty() && details.inherited.empty()},
                   {"expiration", expiration_of(details)}};
  if (!details.name.empty()) out["name"] = details.name;
  if (!details.description.empty()) out["description"] = details.description;
  return out;
}

// Returns null for root. Without a name, it is the caller. Any other user needs `for_others`, which
// is checked first, so that the answer does not show which users exist.
Result<const shard::UserRecord*> find_parent(AdminCall& call, const std::string& name,
                                             auth::Action for_others) {
  const shard::UserRecord* const root = nullptr;
  const auth::Principal& who = call.access.who;
  if (name.empty() && who.is_root()) return root;
  const bool is_caller = name.empty() || (!who.is_root() && name == without_tenant(who.name));
  if (!is_caller) DRUMLIN_TRY(may_do(call, for_others));
  if (call.tenant() == kDefaultTenant && name == call.shared.root.access_key) {
    DRUMLIN_TRY(may_do(call, for_others));
    return root;
  }
  DRUMLIN_ASSIGN(const shard::UserRecord* const user,
                 call.find_user(is_caller ? without_tenant(who.name) : name));
  // A service account of root is not root: it needs the right that any other user would need.
  return holds_root_key(*user) && may_do(call, for_others).ok() ? root : user;
}

// Also for a key of another user, if the caller may only manage its own.
Result<store::UserTable::Found> find_service_account(AdminCall& call) {
  const auto found = call.table->key(call.parameter("accessKey"));
  if (found && call.in_tenant(found->user->name) && is_service_account(*found->user, *found->key) &&
      (found->user->id == call.access.who.user || may_do(call, call.access.action).ok())) {
    return *found;
  }
  return call.refuse({404, "XMinioInvalidIAMCredentials"}, "the access key does not exist");
}

// Root's service accounts have a user each, so KeyManager cannot see that one creates its sibling.
// Returns the expiry of the caller's key if it is one of them. Zero: no bound.
WallTime latest_expiry_among_roots(const AdminCall& call) {
  const auth::Principal& who = call.access.who;
  const shard::UserRecord* const own = call.table->user(who.user);
  if (own == nullptr || !holds_root_key(*own) || !who.credential) return {};
  return who.credential->key_expires;
}

Status check_expiry_among_roots(const AdminCall& call, WallTime expires) {
  const WallTime latest = latest_expiry_among_roots(call);
  if (latest == WallTime() || (expires != WallTime() && expires <= latest)) return {};
  return {Code::kPermissionDenied, "the key would outlive your own: use a key that lasts longer"};
}

Status inherit_expiry_among_roots(const AdminCall& call, identity::KeyChange& wanted) {
  if (wanted.expires.value_or(WallTime()) == WallTime())
    wanted.expires = latest_expiry_among_roots(call);
  return check_expiry_among_roots(call, *wanted.expires);
}

// The changes that KeyManager::update() bounds among the keys of one user.
Status check_update_among_roots(const AdminCall& call, const shard::AccessKey& key,
                                const identity::KeyChange& wanted) {
  const bool revives = wanted.enabled.value_or(false) && key.state != shard::UserState::kActive;
  if (!wanted.secret && !wanted.policy && !wanted.expires && !revives) return {};
  DRUMLIN_TRY(check_expiry_among_roots(call, key.details.expires));
  return check_expiry_among_roots(call, wanted.expires.value_or(key.details.expires));
}

Result<identity::KeyChange> change_for(AdminCall& call, const KeyFields& fields, bool of_root) {
  identity::KeyChange out;
  if (!fields.secret_key.empty()) out.secret = fields.secret_key;
  if (!fields.name.empty()) out.name = fields.name;
  if (!fields.description.empty()) out.description = fields.description;
  out.expires = fields.expires;
  if (!fields.policy) return out;
  out.policy.emplace();
  if (fields.policy->empty()) return out;
  const OtherName user = of_root ? OtherName(call.shared.root.access_key) : std::nullopt;
  DRUMLIN_ASSIGN(out.policy, translate_whole(call, *fields.policy, user, auth::kMaxPolicyBytes));
  out.given_policy = *fields.policy;
  return out;
}

// `parent`: null for root.
json::array service_accounts_of(const AdminCall& call, const shard::UserRecord* parent) {
  json::array out;
  const auto add = [&](const shard::UserRecord& user) {
    for (const shard::AccessKey& key : user.keys) {
      if (is_service_account(user, key)) out.push_back(describe_key(call, user, key));
    }
  };
  if (parent != nullptr) {
    add(*parent);
    return out;
  }
  for (const shard::UserRecord& user : call.table->users()) {
    if (holds_root_key(user)) add(user);
  }
  return out;
}

// For a key that AdminCall::table does not have yet.
Status disable_new_key(AdminCall& call, const std::string& key) {
  call.subjects.emplace_back("disable");
  auto table = call.ask(store::GetUsers{/*now=*/true});
  const Status done = table.ok() ? keys_in(call, std::move(*table)).update(key, {.enabled = false})
                                 : table.status();
  if (done.ok()) return {};
  return done.with_suffix("; the key " + key + " exists, and may be enabled: disable or remove it");
}

// By the names that mc uses. Null stands for root.
using Parents = std::map<std::string, const shard::UserRecord*>;

Result<Parents> listed_parents(AdminCall& call) {
  Parents out;
  const std::string& root = call.shared.root.access_key;
  std::vector<std::string> names;
  for (const auto& [parameter, value] : call.parameters) {
    if (parameter == "users") names.push_back(value);
  }
  if (call.parameter("all") == "true") {
    // On exactly this message, mc asks again for the caller's own keys.
    if (!may_do(call, call.access.action).ok())
      return Status(Code::kPermissionDenied, "Access Denied.");
    if (call.tenant() == kDefaultTenant) out[root] = nullptr;
    for (const shard::UserRecord& user : call.table->users()) {
      if (call.in_tenant(user.name) && !is_role_name(user.name) && !holds_root_key(user))
        out[std::string(without_tenant(user.name))] = &user;
    }
  } else if (names.empty()) {
    names.emplace_back();
  }
  for (const std::string& name : names) {
    DRUMLIN_ASSIGN(const shard::UserRecord* const parent,
                   find_parent(call, name, call.access.action));
    out[parent != nullptr ? std::string(without_tenant(parent->name)) : root] = parent;
  }
  return out;
}

}  // namespace

bool holds_root_key(const shard::UserRecord& user) {
  return user.name.starts_with(kRootKeyUserPrefix);
}

bool is_in_use(const AdminCall& call, const std::string& access_key) {
  return access_key == call.shared.root.access_key || call.table->key(access_key).has_value();
}

Status check_key(AdminCall& call, const std::string& access_key, const std::string& secret) {
  const std::string rule = shard::describe_valid_keys(shard::kImports);
  if (!shard::valid_access_key(access_key, shard::kImports))
    return call.refuse({400, "XMinioAdminInvalidAccessKey"}, rule);
  if (!shard::valid_secret(secret, shard::kImports))
    return call.refuse({400, "XMinioAdminInvalidSecretKey"}, rule);
  return {};
}

identity::KeyManager keys_of(const AdminCall& call) {
  return keys_in(call, call.table);
}

Result<shard::CreateKey> create_with_user(const AdminCall& call, const std::string& user,
                                          const std::string& access_key,
                                          const identity::KeyChange& wanted,
                                          const std::function<Status()>& prepare) {
  const shard::UserRecord* const present = call.table->user(user);
  if (present == nullptr) DRUMLIN_TRY(call.change({shard::CreateUser{user}}));
  const auto complete = [&]() -> Result<shard::CreateKey> {
    if (present == nullptr || present->keys.empty()) DRUMLIN_TRY(prepare());
    DRUMLIN_ASSIGN(store::UserTablePtr table, call.ask(store::GetUsers{/*now=*/true}));
    return keys_in(call, std::move(table)).create(user, access_key, wanted);
  };
  Result<shard::CreateKey> done = complete();
  const bool refused = done.is(Code::kInvalidArgument) || done.is(Code::kTooLarge) ||
                       done.is(Code::kAlreadyExists) || done.is(Code::kPermissionDenied) ||
                       done.is(Code::kUnsupported);
  if (refused && present == nullptr)
    call.change({shard::DeleteUser{user}}).ignore();  // without keys it is harmless
  return done;
}

Result<std::string> add_key(AdminCall& call) {
  DRUMLIN_ASSIGN(KeyRequest request, parse_key_request(call.body));
  const auth::Credentials random =
      auth::new_key(call.runtime.secure_bytes(auth::kNewKeyRandomBytes));
  const std::string key = request.access_key.empty() ? random.access_key : request.access_key;
  if (request.fields.secret_key.empty()) request.fields.secret_key = random.secret_key;
  DRUMLIN_TRY(check_key(call, key, request.fields.secret_key));
  DRUMLIN_ASSIGN(const shard::UserRecord* const parent,
                 find_parent(call, request.user, call.access.action));
  const std::string user = parent != nullptr ? parent->name : std::string(kRootKeyUserPrefix) + key;
  call.subjects = {"user " + user, "key " + key};
  if (is_in_use(call, key) || key == without_tenant(user)) {
    return call.refuse({400, "XMinioIAMServiceAccountNotAllowed"},
                       "the access key is already in use: choose another");
  }
  DRUMLIN_ASSIGN(identity::KeyChange wanted,
                 change_for(call, request.fields, parent == nullptr || holds_root_key(*parent)));
  if (parent == nullptr) DRUMLIN_TRY(inherit_expiry_among_roots(call, wanted));
  const auto give_all_rights = [&] { return attach_all_rights(call, user); };
  DRUMLIN_ASSIGN(const shard::CreateKey made,
                 parent != nullptr ? keys_of(call).create(user, key, wanted)
                                   : create_with_user(call, user, key, wanted, give_all_rights));
  if (!request.enabled) DRUMLIN_TRY(disable_new_key(call, key));
  const json::object credentials{
      {"accessKey", key}, {"secretKey", made.secret}, {"expiration", expiration_of(made.details)}};
  return json::serialize(json::object{{"credentials", credentials}});
}

Result<std::string> remove_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const store::UserTable::Found found, find_service_account(call));
  DRUMLIN_TRY(keys_of(call).remove(found.key->id));
  if (holds_root_key(*found.user) && found.user->keys.size() == 1)
    call.change({shard::DeleteUser{found.user->name}}).ignore();  // it stays if it owns buckets
  return std::string();
}

Result<std::string> list_keys(AdminCall& call) {
  DRUMLIN_ASSIGN(const shard::UserRecord* const parent,
                 find_parent(call, call.parameter("user"), call.access.action));
  return json::serialize(json::object{{"accounts", service_accounts_of(call, parent)}});
}

// Temporary credentials are not stored, so there are none to list.
Result<std::string> list_keys_of_users(AdminCall& call) {
  const std::string type = call.parameter("listType");
  if (type == "sts-only")
    return Status(Code::kUnsupported, "temporary credentials are not stored, so there is no list");
  if (type != "all" && type != "svcacc-only" && type != "users-only")
    return Status(Code::kInvalidArgument, "listType must be all, svcacc-only or users-only");
  DRUMLIN_ASSIGN(const Parents parents, listed_parents(call));
  json::object out;
  for (const auto& [name, parent] : parents) {
    json::array accounts = type == "users-only" ? json::array() : service_accounts_of(call, parent);
    if (type != "svcacc-only" || !accounts.empty())
      out[name] = json::object{{"serviceAccounts", std::move(accounts)}, {"stsKeys", nullptr}};
  }
  return json::serialize(out);
}

Result<std::string> show_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const store::UserTable::Found found, find_service_account(call));
  const shard::KeyDetails& details = found.key->details;
  json::object out = describe_key(call, *found.user, *found.key);
  if (details.expires == WallTime()) out.erase("expiration");  // here MinIO omits it
  if (!details.policy.empty()) {
    out["policy"] = details.given_policy.empty() ? details.policy : details.given_policy;
  } else if (!details.inherited.empty()) {
    out["policy"] = details.inherited.back();
  }
  return json::serialize(out);
}

Result<std::string> update_key(AdminCall& call) {
  DRUMLIN_ASSIGN(const KeyUpdate update, parse_key_update(call.body));
  DRUMLIN_ASSIGN(const store::UserTable::Found found, find_service_account(call));
  DRUMLIN_ASSIGN(identity::KeyChange wanted,
                 change_for(call, update.fields, holds_root_key(*found.user)));
  wanted.enabled = update.enabled;
  if (wanted.secret) {
    DRUMLIN_TRY(check_key(call, found.key->id, *wanted.secret));
    call.subjects.emplace_back("new secret");
  }
  if (wanted.policy) call.subjects.emplace_back("new policy");
  if (wanted.expires) call.subjects.emplace_back("new expiry");
  if (wanted.enabled) call.subjects.emplace_back(*wanted.enabled ? "enable" : "disable");
  if (holds_root_key(*found.user)) DRUMLIN_TRY(check_update_among_roots(call, *found.key, wanted));
  DRUMLIN_TRY(keys_of(call).update(found.key->id, wanted));
  return std::string();
}

}  // namespace drumlin::minio
