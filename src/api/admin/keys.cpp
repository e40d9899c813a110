#include "api/admin/keys.h"

#include <boost/json.hpp>
#include <optional>
#include <utility>

#include "api/admin/tenant_scope.h"
#include "api/admin/users.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/json_reader.h"
#include "auth/new_key.h"
#include "base/hash/digest.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/utc.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;
using identity::KeyChange;
using identity::KeyManager;

static_assert(auth::kNewKeyRandomBytes <= Attempt::kRandomBytes);

constexpr size_t kMaxExpiryBytes = 64;
constexpr uint64_t kMaxKeyLifetimeMs = uint64_t{100} * 365 * 24 * 3600 * 1000;

constexpr JsonField kKeyFields[] = {
    {"access_key", JsonField::Type::kString, shard::kMaxAccessKeyBytes},
    {"name", JsonField::Type::kString, KeyChange::kMaxNameBytes},
    {"description", JsonField::Type::kString, KeyChange::kMaxDescriptionBytes},
    {"expires", JsonField::Type::kString, kMaxExpiryBytes},
    {"policy", JsonField::Type::kString, auth::kMaxPolicyBytes},
    {"given_policy", JsonField::Type::kString, auth::kMaxPolicyBytes},
    {"secret_key", JsonField::Type::kString, shard::kMaxSecretBytes}};
constexpr JsonSchema kKeySchema{kKeyFields};
constexpr JsonSchema kKeyUpdateSchema{std::span(kKeyFields).subspan(1)};
constexpr JsonSchema kSecretSchema{std::span(kKeyFields).last(1)};

// After a jump of the clocks a duration begins at the earliest time, so that the key does not last
// longer if the jump is taken back.
Result<WallTime> end_after(Duration lifetime, const identity::Authenticator& clocks) {
  const WallTime end = clocks.earliest() + lifetime;
  if (lifetime == Duration(0) || end > clocks.latest()) return end;
  return Status(Code::kInvalidArgument,
                "the time has jumped by more than this duration, or the node was stopped for that "
                "long: give expires as a date, or wait until status no longer shows clock_jumped");
}

Result<WallTime> read_expiry(std::string_view text, const identity::Authenticator& clocks) {
  if (lower(text) == "never") return WallTime();
  const auto ms = parse_duration_ms(text, /*bare_unit_ms=*/0);
  if (ms && *ms <= kMaxKeyLifetimeMs) return end_after(std::chrono::milliseconds(*ms), clocks);
  auto time = parse_rfc3339(text);
  if (!time) time = parse_rfc3339(std::string(text) + "T00:00:00Z");
  if (time && *time != WallTime()) return *time;
  return Status(Code::kInvalidArgument,
                "expires is a duration such as 90d, a date such as 2030-01-31, a time such as "
                "2030-01-31T12:00:00Z, or \"never\"");
}

Result<KeyChange> read_key_change(const AdminCall& request, const json::object& given) {
  const auto text = [&](std::string_view field) -> std::optional<std::string> {
    if (!given.contains(field)) return std::nullopt;
    return std::string(string_in(given, field));
  };
  KeyChange out{text("secret_key"), text("name"), text("description"), {}, text("policy")};
  // A script with an unset variable must not get a key without limits.
  if (out.policy == "")
    return Status(Code::kInvalidArgument, "policy is empty: write \"none\" for a key without one");
  if (out.policy == "none") out.policy = "";
  out.given_policy = text("given_policy").value_or("");
  if (!out.given_policy.empty() && out.policy.value_or("").empty())
    return Status(Code::kInvalidArgument, "given_policy needs its translation, in policy");
  if (const auto expires = text("expires")) {
    DRUMLIN_ASSIGN(out.expires, read_expiry(*expires, request.services.authenticator));
  }
  return out;
}

KeyManager manager_for(const AdminCall& request, store::UserTablePtr table) {
  const Services& services = request.services;
  return KeyManager({services.store, std::move(table), request.access.who, request.access.in,
                     services.settings.root.access_key, services.authenticator.now(),
                     request.deadline()});
}

std::optional<WallTime> time_or_null(std::optional<WallTime> time) {
  return time == WallTime() ? std::nullopt : time;
}

// What the body does not name is random. The shard checks letters and lengths.
Result<shard::CreateKey> make_key(const AdminCall& request, const std::string& user) {
  const bool blank = request.body.find_first_not_of(" \t\r\n") == std::string_view::npos;
  DRUMLIN_ASSIGN(const json::object given,
                 read_json(blank || request.body == "null" ? "{}" : request.body, kKeySchema));
  DRUMLIN_ASSIGN(KeyChange wanted, read_key_change(request, given));
  std::string random = request.attempt.random;
  if (random.empty()) {
    random.resize(Attempt::kRandomBytes);
    request.services.runtime.secure_random(random);
  }
  auth::Credentials key = auth::new_key(random);
  if (given.contains("access_key")) key.access_key = string_in(given, "access_key");
  key.secret_key = wanted.secret.value_or(key.secret_key);
  wanted.secret = key.secret_key;
  DRUMLIN_ASSIGN(const store::UserTablePtr table, request.users_now());
  const auto made = request.attempt.repeated ? table->key(key.access_key) : std::nullopt;
  if (made && made->user->name == (user.empty() ? request.access.who.name : user) &&
      made->key->secret == key.secret_key) {
    return shard::CreateKey{made->user->name, key.access_key, key.secret_key, made->key->details};
  }
  return manager_for(request, table).create(user, key.access_key, wanted);
}

// Applies `change` to a KeyManager, and logs `what`. `policy`: the one that `change` has stored.
template <typename Change>
Result<Response> change_key(const AdminCall& request, std::string_view what, const Change& change,
                            const std::string& policy = {}) {
  const auto table = request.users_now();
  const Status done = table.ok() ? change(manager_for(request, *table)) : table.status();
  DRUMLIN_TRY(translate_change_error(request, done, "Changed"));
  request.services.observer.log.info("users", what, {{"of", request.names[0]}});
  return with_warnings(no_content(), policy);
}

}  // namespace

schema::AccessKey describe_key(const identity::ShownKey& shown, WallTime now) {
  const shard::AccessKey& key = *shown.key;
  return {.access_key = key.id,
          .user = shown.user->name,
          .state = key.state == shard::UserState::kActive ? "active" : "disabled",
          .expired = key.has_expired(now),
          .created = key.created,
          .last_used = std::make_optional(time_or_null(shown.last_used)),
          .name = key.details.name,
          .description = key.details.description,
          .expires = time_or_null(key.details.expires),
          .policy = key.details.policy.empty() ? std::nullopt : std::optional(key.details.policy),
          .given_policy = key.details.given_policy,
          .inherited_policies = key.details.inherited};
}

Result<Response> list_access_keys(const AdminCall& request) {
  const auto given = request.parameter("user");
  if (given == "") return request.bad_request("user is empty: name one, or omit it");
  DRUMLIN_ASSIGN(const auto user, given ? TenantScope(request).resolve(*given) : std::string());
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  DRUMLIN_ASSIGN(const auto keys, manager_for(request, table).list(user));
  schema::AccessKeyList out;
  for (const identity::ShownKey& key : keys)
    out.keys.push_back(describe_key(key, request.services.authenticator.now()));
  return respond_with(out);
}

Result<Response> create_key(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto user, request.names.empty()
                                      ? std::string()
                                      : TenantScope(request).resolve(request.names[0]));
  const auto key = make_key(request, user);
  DRUMLIN_TRY(translate_change_error(request, key.status(), "InUse"));
  request.services.observer.log.info("users", "key created",
                                     {{"of", key->user}, {"access_key", key->access_key}});
  request.note.keys = {key->access_key};
  // Without the policies, which could exceed what is kept for a retry.
  const bool limited = !key->details.policy.empty() || !key->details.inherited.empty();
  const schema::NewAccessKey out{key->user,   key->access_key,
                                 key->secret, time_or_null(key->details.expires),
                                 limited,     "active"};
  return with_warnings(respond_with(out, 201), key->details.policy);
}

Result<Response> update_key(const AdminCall& request) {
  std::string policy;
  const auto update = [&](const KeyManager& keys) -> Status {
    DRUMLIN_ASSIGN(const json::object given, read_json(request.body, kKeyUpdateSchema));
    if (given.empty()) {
      return {Code::kInvalidArgument,
              "the body needs one of name, description, expires, policy and secret_key"};
    }
    for (const auto& field : given)
      request.note.keys.emplace_back(field.key());
    DRUMLIN_ASSIGN(const KeyChange wanted, read_key_change(request, given));
    policy = wanted.policy.value_or("");
    return keys.update(request.names[0], wanted);
  };
  return change_key(request, "key changed", update, policy);
}

Result<Response> delete_key(const AdminCall& request) {
  return change_key(request, "key deleted",
                    [&](const KeyManager& keys) { return keys.remove(request.names[0]); });
}

Result<Response> check_key(const AdminCall& request) {
  const std::string& key = request.names[0];
  DRUMLIN_ASSIGN(const auto given, read_json(request.body, kSecretSchema));
  if (!given.contains("secret_key")) return request.bad_request("the body needs secret_key");
  DRUMLIN_ASSIGN(const auto table, request.users_now());
  const auto found = table->key(key);
  if (!found || !TenantScope(request).has(found->user->name))
    return Status(Code::kNotFound, "no access key \"" + key + "\"");
  const bool matches = constant_time_equal(found->key->secret, given.at("secret_key").get_string());
  return respond_with(schema::SecretMatch{matches});
}

Result<Response> set_key_state(const AdminCall& request, shard::UserState state) {
  const bool enabled = state == shard::UserState::kActive;
  KeyChange wanted;
  wanted.enabled = enabled;
  return change_key(request, enabled ? "key enabled" : "key disabled",
                    [&](const KeyManager& keys) { return keys.update(request.names[0], wanted); });
}

}  // namespace drumlin::api
