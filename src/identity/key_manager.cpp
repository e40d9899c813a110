#include "identity/key_manager.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "auth/session_token.h"
#include "base/tenant.h"
#include "base/text/role_name.h"
#include "base/text/utc.h"
#include "base/text/utf8.h"

namespace drumlin::identity {
namespace {

constexpr size_t kMaxInheritedPolicies = 4;
constexpr auth::Action kViewUsers = "admin:ViewUsers";
constexpr auth::Action kManageUsers = "admin:ManageUsers";

Status invalid_key(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status too_wide(std::string message) {
  return {Code::kPermissionDenied, std::move(message)};
}

Status check_label(std::string_view what, std::string_view text, size_t max_bytes) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == '\x7f'; };
  if (text.size() <= max_bytes && valid_utf8(text) && std::ranges::none_of(text, is_control))
    return {};
  return invalid_key(
      fmt::format("a key's {} is one line of UTF-8, of at most {} bytes", what, max_bytes));
}

Status check_key_policy(const std::string& text) {
  std::string detail;
  const auto policy = auth::UserPolicy::parse_new(text, &detail);
  if (policy.ok()) return {};
  return invalid_key("the key's policy is not valid: " + policy.status().message() +
                     (detail.empty() ? "" : " (" + detail + ")"));
}

bool has_policy(const shard::KeyDetails& details, const std::string& text) {
  return details.policy == text || std::ranges::count(details.inherited, text) > 0;
}

shard::UserState state_of(bool enabled) {
  return enabled ? shard::UserState::kActive : shard::UserState::kDisabled;
}

}  // namespace

// What a key must stay within, because the caller's credential does.
struct KeyManager::Bounds {
  std::vector<std::string> policies;
  WallTime expires{};  // zero: never
  std::optional<shard::Claims> claims;
  bool of_own_user = false;

  Status check_policies(const shard::KeyDetails& details) const {
    const auto applies = [&](const std::string& text) { return has_policy(details, text); };
    if (std::ranges::all_of(policies, applies)) return {};
    return too_wide(
        "a policy limits your credentials, and not this key: use credentials without that policy");
  }

  Status check(const shard::KeyDetails& details) const {
    DRUMLIN_TRY(check_policies(details));
    if (expires != WallTime() && (details.expires == WallTime() || details.expires > expires)) {
      return too_wide("the key would outlive your own credentials, which expire at " +
                      rfc3339(expires));
    }
    if (of_own_user && details.claims != claims) {
      return too_wide(
          "the key has the rights of another sign-in than yours: delete it, and create another");
    }
    return {};
  }
};

Status add_last_uses(store::Store& store, const store::UserTable& table,
                     std::vector<ShownKey>& keys, Instant deadline) {
  if (keys.empty() || !table.has_journal()) return {};
  store::GetKeyUses request;
  std::map<std::string_view, ShownKey*> by_id;
  for (ShownKey& each : keys) {
    request.access_keys.push_back(each.key->id);
    by_id.emplace(each.key->id, &each);
  }
  DRUMLIN_ASSIGN(const auto reply, store.ask(std::move(request), store::for_front(deadline)));
  for (const shard::KeyUse& use : reply.uses) {
    const auto shown = by_id.find(use.access_key);
    if (shown == by_id.end() || shown->second->key->serial != use.serial) continue;
    std::optional<WallTime>& last = shown->second->last_used;
    last = std::max(last.value_or(use.time), use.time);
  }
  return {};
}

bool KeyManager::is_caller(std::string_view user) const {
  const shard::UserRecord* const record = c_.table->user(user);
  return c_.who.kind == auth::Principal::Kind::kUser && record != nullptr &&
         record->id == c_.who.user && !is_role_name(user);
}

Status KeyManager::allows(auth::Action action) const {
  return auth::authorize(c_.who, action, {}, c_.facts);
}

// The action that allows the caller to see or change the keys of that user.
Result<auth::Action> KeyManager::permission(std::string_view user, bool to_change) const {
  const auth::Action of_administrators = to_change ? kManageUsers : kViewUsers;
  if (is_caller(user)) {
    const Status own = allows(auth::kManageOwnKeys);
    if (own.ok()) return auth::kManageOwnKeys;
    const bool denied = to_change && c_.who.rights && c_.facts.context &&
                        c_.who.rights->deny(auth::kManageOwnKeys.name(), {}, *c_.facts.context);
    if (denied || !allows(of_administrators).ok()) return own;
    return of_administrators;
  }
  DRUMLIN_TRY(allows(of_administrators));
  if (tenant_of_name(user) != tenant_of_name(c_.who.name))
    DRUMLIN_TRY(allows(auth::kManageTenants));
  return of_administrators;
}

Result<const shard::UserRecord*> KeyManager::find_user(std::string_view user,
                                                       bool to_change) const {
  if (user.empty()) {
    if (c_.who.is_root())
      return invalid_key("root's key is in the configuration, and it has no others: name a user");
    const shard::UserRecord* const own = c_.table->user(c_.who.user);
    if (own == nullptr) return Status(Code::kPermissionDenied, "your user no longer exists");
    user = own->name;
  }
  DRUMLIN_TRY(permission(user, to_change).status());
  const shard::UserRecord* const record = c_.table->user(user);
  if (record == nullptr) return Status(Code::kNotFound, fmt::format("no user \"{}\"", user));
  return record;
}

Result<store::UserTable::Found> KeyManager::find_key(std::string_view access_key,
                                                     bool to_change) const {
  const auto found = c_.table->key(access_key);
  if (found && permission(found->user->name, to_change).ok()) return *found;
  // The answer depends only on the caller, so it does not show whether the key exists.
  DRUMLIN_TRY(permission(c_.who.name, to_change).status());
  return Status(Code::kNotFound, fmt::format("no access key \"{}\"", access_key));
}

Result<KeyManager::Bounds> KeyManager::bounds_for(const shard::UserRecord& user) const {
  Bounds out;
  if (!c_.who.credential) return out;
  const auth::Credential& credential = *c_.who.credential;
  if (!credential.key.empty() && !credential.of_root) {
    const auto parent = c_.table->key(credential.key);
    if (!parent || parent->key->serial != credential.serial)
      return Status(Code::kPermissionDenied, "your key no longer exists");
    const shard::KeyDetails& details = parent->key->details;
    out = {details.inherited, details.expires, details.claims};
    if (!details.policy.empty()) out.policies.push_back(details.policy);
  }
  if (credential.session && !credential.session->policy.empty())
    out.policies.push_back(credential.session->policy);
  if (!is_caller(user.name)) {
    if (out.policies.empty()) return Bounds();
    return too_wide(
        "a key or session with a policy makes keys only for its own user: use one without");
  }
  out.of_own_user = true;
  if (!credential.session) return out;
  const auth::Session& session = *credential.session;
  // A job that was given credentials for an hour must not make itself lasting ones.
  if (session.user == 0 && !session.from_cookie && !allows(kManageUsers).ok())
    out.expires =
        out.expires == WallTime() ? session.expires : std::min(out.expires, session.expires);
  // Below the feature level, such a key has only the user's stored rights.
  if (session.user != 0 && c_.table->has_journal())
    out.claims = shard::Claims{session.groups, session.policies};
  return out;
}

// A narrowed key that has leaked must not lock its user out, by deleting or disabling the others.
Status KeyManager::check_not_wider(const store::UserTable::Found& key) const {
  if (!is_caller(key.user->name) || allows(kManageUsers).ok()) return {};
  DRUMLIN_ASSIGN(const Bounds bounds, bounds_for(*key.user));
  return bounds.check_policies(key.key->details);
}

Status KeyManager::set_details(const KeyChange& wanted, shard::KeyDetails& details) const {
  if (wanted.name) {
    DRUMLIN_TRY(check_label("name", *wanted.name, KeyChange::kMaxNameBytes));
    details.name = *wanted.name;
  }
  if (wanted.description) {
    DRUMLIN_TRY(check_label("description", *wanted.description, KeyChange::kMaxDescriptionBytes));
    details.description = *wanted.description;
  }
  if (wanted.expires && *wanted.expires != details.expires) {
    if (*wanted.expires != WallTime() && *wanted.expires <= c_.now) {
      return invalid_key(fmt::format("the key's expiry, {}, has passed: it is {} now",
                                     rfc3339(*wanted.expires), rfc3339(c_.now)));
    }
    details.expires = *wanted.expires;
  }
  if (wanted.policy) {
    if (!wanted.policy->empty()) DRUMLIN_TRY(check_key_policy(*wanted.policy));
    details.policy = *wanted.policy;
    details.given_policy = wanted.given_policy;
  }
  return {};
}

uint64_t KeyManager::owner_guard(const shard::UserRecord& user) const {
  return c_.table->has_journal() ? user.id : 0;
}

Status KeyManager::change(const shard::UserRecord& user, store::ChangeUsers command) const {
  DRUMLIN_ASSIGN(const auth::Action action, permission(user.name, /*to_change=*/true));
  return c_.store.ask(std::move(command), {c_.deadline, {c_.who, action, {}, c_.facts}}).status();
}

Result<std::vector<ShownKey>> KeyManager::list(std::string_view user) const {
  DRUMLIN_ASSIGN(const shard::UserRecord* const record, find_user(user, /*to_change=*/false));
  std::vector<ShownKey> out;
  out.reserve(record->keys.size());
  for (const shard::AccessKey& key : record->keys)
    out.push_back({record, &key});
  DRUMLIN_TRY(add_last_uses(c_.store, *c_.table, out, c_.deadline));
  return out;
}

Result<ShownKey> KeyManager::find(std::string_view access_key) const {
  DRUMLIN_ASSIGN(const auto found, find_key(access_key, /*to_change=*/false));
  std::vector<ShownKey> one = {{found.user, found.key}};
  DRUMLIN_TRY(add_last_uses(c_.store, *c_.table, one, c_.deadline));
  return one.front();
}

Result<shard::CreateKey> KeyManager::create(std::string_view user, std::string access_key,
                                            const KeyChange& wanted) const {
  DRUMLIN_CHECK(wanted.secret && !wanted.enabled, "a new key has a secret, and is enabled");
  DRUMLIN_ASSIGN(const shard::UserRecord* const record, find_user(user, /*to_change=*/true));
  if (access_key == c_.root_access_key)
    return Status(Code::kAlreadyExists, "the access key is root's: choose another");
  DRUMLIN_ASSIGN(const Bounds bounds, bounds_for(*record));
  shard::CreateKey out{
      record->name, std::move(access_key), wanted.secret.value_or(""), {}, owner_guard(*record)};
  shard::KeyDetails& details = out.details;
  details.expires = bounds.expires;
  details.claims = bounds.claims;
  DRUMLIN_TRY(set_details(wanted, details));
  for (const std::string& text : bounds.policies) {
    if (std::ranges::count(details.inherited, text) == 0) details.inherited.push_back(text);
  }
  if (details.inherited.size() > kMaxInheritedPolicies) {
    return too_wide(fmt::format("a key inherits at most {} policies: create it with a wider key",
                                kMaxInheritedPolicies));
  }
  DRUMLIN_TRY(bounds.check(details));
  DRUMLIN_TRY(change(*record, {out}));
  return out;
}

// Below the level kKeyDetails no command changes a secret, so the key is missing for a moment.
Status KeyManager::replace_secret(const store::UserTable::Found& old,
                                  const std::string& secret) const {
  const shard::UserRecord& user = *old.user;
  const std::string& id = old.key->id;
  DRUMLIN_TRY(change(user, {shard::DeleteKey{id}}));
  Status created = change(user, {shard::CreateKey{user.name, id, secret}});
  if (created.is(Code::kInvalidArgument))
    DRUMLIN_TRY(change(user, {shard::CreateKey{user.name, id, old.key->secret}}));
  if (old.key->state != shard::UserState::kActive)
    DRUMLIN_TRY(change(user, {shard::SetKeyState{id, old.key->state}}));
  return created;
}

Status KeyManager::update(std::string_view access_key, const KeyChange& wanted) const {
  DRUMLIN_ASSIGN(const auto found, find_key(access_key, /*to_change=*/true));
  const shard::AccessKey& old = *found.key;
  shard::UpdateKey next{old, wanted.secret.value_or(old.secret),
                        wanted.enabled ? state_of(*wanted.enabled) : old.state, old.details};
  DRUMLIN_TRY(set_details(wanted, next.details));
  DRUMLIN_TRY(check_not_wider(found));
  // These hand the key to the caller, or can give it more than it has.
  const bool revives = next.state == shard::UserState::kActive && old.state != next.state;
  if (wanted.secret || wanted.policy || wanted.expires || revives) {
    DRUMLIN_ASSIGN(const Bounds bounds, bounds_for(*found.user));
    DRUMLIN_TRY(bounds.check(old.details));
    DRUMLIN_TRY(bounds.check(next.details));
  }
  // A change of the state alone needs no condition, so disabling a key cannot lose a race.
  if (next.details != old.details ||
      (c_.table->has_journal() && (next.secret != old.secret || revives)))
    return change(*found.user, {std::move(next)});
  if (next.secret != old.secret) DRUMLIN_TRY(replace_secret(found, next.secret));
  return wanted.enabled ? change(*found.user, {shard::SetKeyState{old.id, next.state}}) : Status();
}

Status KeyManager::remove(std::string_view access_key) const {
  DRUMLIN_ASSIGN(const auto found, find_key(access_key, /*to_change=*/true));
  DRUMLIN_TRY(check_not_wider(found));
  return change(*found.user, {shard::DeleteKey{found.key->id, owner_guard(*found.user)}});
}

}  // namespace drumlin::identity
