#include "api/admin/users.h"

#include <boost/json.hpp>
#include <optional>
#include <utility>

#include "api/admin/tenant_scope.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/json_reader.h"
#include "auth/new_key.h"
#include "auth/principal.h"
#include "base/hash/digest.h"
#include "base/text/utc.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

static_assert(auth::kNewKeyRandomBytes <= Attempt::kRandomBytes);

constexpr JsonField kKeyFields[] = {
    {"access_key", JsonField::Type::kString, shard::kMaxAccessKeyBytes},
    {"secret_key", JsonField::Type::kString, shard::kMaxSecretBytes}};
constexpr JsonSchema kKeySchema{kKeyFields};
constexpr JsonSchema kSecretSchema{std::span(kKeyFields).last(1)};

std::string_view text_of(shard::UserState state) {
  return state == shard::UserState::kActive ? "active" : "disabled";
}

json::object object_of(const shard::AccessKey& key) {
  return {{"access_key", key.id}, {"state", text_of(key.state)}, {"created", rfc3339(key.created)}};
}

json::object object_of(const shard::UserRecord& user, std::string_view root_access_key) {
  json::array keys;
  for (const shard::AccessKey& key : user.keys)
    keys.push_back(object_of(key));
  return {{"name", user.name},
          {"owner_id", auth::canonical_user_id(user.id, root_access_key)},
          {"state", text_of(user.state)},
          {"created", rfc3339(user.created)},
          {"keys", std::move(keys)},
          {"policies", json::value_from(user.policies)},
          {"groups", json::value_from(user.groups)},
          {"tenant", tenant_of_name(user.name)},
          {"identity", user.identity.empty() ? json::value() : json::value(user.identity)}};
}

const std::string& root_key_of(const AdminCall& request) {
  return request.services.settings.root.access_key;
}

void set_user_state(const AdminCall& request, std::string_view what, shard::UserState state) {
  if (const auto name = TenantScope(request).resolve(request.names[0]))
    change_users(request, what, *name, {shard::SetUserState{*name, state}});
}

// A key of another tenant is answered like one that does not exist.
void change_key(const AdminCall& request, std::string_view what, store::ChangeUsers change) {
  const std::string& key = request.names[0];
  if (!request.may(auth::kManageTenants).ok()) {
    const auto table = request.users_now();
    if (!table.ok()) return answer_failure(request.exchange, table.status());
    const auto found = (*table)->key(key);
    if (!found || !TenantScope(request).has(found->user->name))
      return answer_error(request.exchange, 404, "NotFound", "no access key \"" + key + "\"");
  }
  change_users(request, what, key, std::move(change));
}

// What the body does not name is random. The shard checks letters and lengths.
Result<shard::CreateKey> new_key(const AdminCall& request, const std::string& user) {
  const bool blank = request.body.find_first_not_of(" \t\r\n") == std::string_view::npos;
  DRUMLIN_ASSIGN(const json::object given,
                 read_json(blank || request.body == "null" ? "{}" : request.body, kKeySchema));
  std::string random = request.attempt.random;
  if (random.empty()) {
    random.resize(Attempt::kRandomBytes);
    request.services.runtime.secure_random(random);
  }
  const auth::Credentials drawn = auth::new_key(random);
  shard::CreateKey out{user, drawn.access_key, drawn.secret_key};
  if (given.contains("access_key")) out.access_key = string_in(given, "access_key");
  if (given.contains("secret_key")) out.secret = string_in(given, "secret_key");
  if (out.access_key == root_key_of(request))
    return Status(Code::kAlreadyExists, "the access key is root's: choose another");
  return out;
}

bool has_key(const AdminCall& request, const shard::CreateKey& key) {
  const auto table = request.users_now();
  const auto found = table.ok() ? (*table)->key(key.access_key) : std::nullopt;
  return found && found->user->name == key.user && found->key->secret == key.secret;
}

}  // namespace

void delete_user(const AdminCall& request) {
  if (const auto name = TenantScope(request).resolve(request.names[0]))
    change_users(request, "user deleted", *name, {shard::DeleteUser{*name}});
}

void enable_user(const AdminCall& request) {
  set_user_state(request, "user enabled", shard::UserState::kActive);
}

void disable_user(const AdminCall& request) {
  set_user_state(request, "user disabled", shard::UserState::kDisabled);
}

void delete_key(const AdminCall& request) {
  change_key(request, "key deleted", {shard::DeleteKey{request.names[0]}});
}

void check_key(const AdminCall& request) {
  const std::string& key = request.names[0];
  const auto given = read_json(request.body, kSecretSchema);
  if (!given.ok()) return answer_failure(request.exchange, given.status());
  if (!given->contains("secret_key"))
    return answer_error(request.exchange, 400, "BadRequest", "the body needs secret_key");
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const auto found = (*table)->key(key);
  if (!found || !TenantScope(request).has(found->user->name))
    return answer_error(request.exchange, 404, "NotFound", "no access key \"" + key + "\"");
  const bool matches =
      constant_time_equal(found->key->secret, given->at("secret_key").get_string());
  answer(request.exchange, 200, kJson, line(json::object{{"matches", matches}}));
}

void enable_key(const AdminCall& request) {
  change_key(request, "key enabled",
             {shard::SetKeyState{request.names[0], shard::UserState::kActive}});
}

void disable_key(const AdminCall& request) {
  change_key(request, "key disabled",
             {shard::SetKeyState{request.names[0], shard::UserState::kDisabled}});
}

void list_users(const AdminCall& request) {
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const TenantScope scope(request);
  json::array users;
  for (const shard::UserRecord& user : (*table)->users()) {
    if (scope.has(user.name)) users.push_back(object_of(user, root_key_of(request)));
  }
  answer(request.exchange, 200, kJson, line(json::object{{"users", std::move(users)}}));
}

void show_user(const AdminCall& request) {
  const auto name = TenantScope(request).resolve(request.names[0]);
  if (!name) return;
  const auto table = request.users_now();
  if (!table.ok()) return answer_failure(request.exchange, table.status());
  const shard::UserRecord* const user = (*table)->user(*name);
  if (user == nullptr)
    return answer_error(request.exchange, 404, "NotFound", "no user \"" + *name + "\"");
  answer(request.exchange, 200, kJson, line(object_of(*user, root_key_of(request))));
}

void create_user(const AdminCall& request) {
  const auto given = read_name(request.exchange, request.body);
  const auto name = given ? TenantScope(request).resolve(*given) : std::nullopt;
  if (!name) return;
  request.note.resource = "/v1/users/" + *name;
  if (!try_change(request, "user created", *name, {shard::CreateUser{*name}})) return;
  const auto table = request.users_now();
  const shard::UserRecord* const user = table.ok() ? (*table)->user(*name) : nullptr;
  // It was made, whatever came between.
  answer(request.exchange, 201, kJson,
         line(user != nullptr ? object_of(*user, root_key_of(request))
                              : json::object{{"name", *name}, {"state", "active"}}));
}

void create_key(const AdminCall& request) {
  const auto user = TenantScope(request).resolve(request.names[0]);
  if (!user) return;
  const auto key = new_key(request, *user);
  if (!key.ok()) return answer_refusal(request.exchange, key.status(), "InUse");
  if (!request.attempt.repeated || !has_key(request, *key)) {
    const auto done = request.ask(store::ChangeUsers{*key});
    if (!done.ok()) return answer_refusal(request.exchange, done.status(), "InUse");
  }
  request.services.observer.log.info("users", "key created",
                                     {{"of", *user}, {"access_key", key->access_key}});
  request.note.keys = {key->access_key};
  answer(request.exchange, 201, kJson,
         line(json::object{{"user", *user},
                           {"access_key", key->access_key},
                           {"secret_key", key->secret},
                           {"state", "active"}}));
}

}  // namespace drumlin::api
