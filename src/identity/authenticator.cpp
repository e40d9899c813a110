#include "identity/authenticator.h"

#include <fmt/format.h>

#include <algorithm>

#include "auth/sigv4.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/tenant.h"
#include "base/text/utc.h"
#include "identity/claims.h"

namespace drumlin::identity {
namespace {

constexpr size_t kRemembered = 1000;  // policies of sessions, and bearer tokens
constexpr size_t kMaxCachedKeys = 16384;
constexpr size_t kStampBytes = 16;
// How far the time of a frontend may have lagged behind the log's.
constexpr Duration kIssueTimeTolerance = 1s;
// A failed record of a key's use is repeated after this.
constexpr Duration kUseNoticeInterval = 30s;
// After this, a new group that a token's claims name takes effect.
constexpr Duration kBearerRemembered = 5s;
// How long root's new key waits for the table of users on a node that has just started.
constexpr Duration kNamesakeTimeout = 1s;
constexpr std::string_view kTemporaryKeyPrefix = "DT";
constexpr size_t kTemporaryKeyLetters = 18;
constexpr std::string_view kTemporaryKeyAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

Status unknown_caller() {
  return {Code::kNotFound, "the key or its user does not exist, is disabled or has expired"};
}

Status no_access(std::string message) {
  return {Code::kPermissionDenied, std::move(message)};
}

// Differs from that of every other key, even one with the same name, user and secret.
std::string stamp_of(uint64_t user, const shard::AccessKey& key) {
  const std::string identity =
      fmt::format("{} {} {} {}", user, key.serial, unix_nanos(key.created), key.id);
  return std::string(as_view(hmac_sha256(key.secret, identity)).substr(0, kStampBytes));
}

Authenticator::Key key_for(auth::Principal who, const shard::AccessKey& key) {
  who.credential = std::make_shared<const auth::Credential>(
      auth::Credential{key.id, stamp_of(who.user, key), key.serial, key.details.expires,
                       std::nullopt, who.is_root()});
  return {std::move(who), key.secret};
}

std::vector<Authenticator::Key> keys_of_root(const RootKeys& root) {
  std::vector<Authenticator::Key> out;
  for (const auth::Credentials& key : root.all())
    out.push_back(
        key_for(auth::Principal::root(root.account_id()), {key.access_key, key.secret_key}));
  return out;
}

// Tokens of earlier releases have no stamp. Their key must at least be older than they are.
bool may_have_issued(const shard::AccessKey& key, const auth::Session& session) {
  return key.created <= session.issued_by + (key.serial == 0 ? kIssueTimeTolerance : Duration(0));
}

std::string identity_text(const oidc::Identity& identity) {
  return identity.issuer + " " + identity.subject;
}

// "NAME@PROVIDER": people choose their names at some providers, and must not get that of a user
// whom a bucket policy names. `unique`: with a hash of the identity.
std::string user_name_for(const oidc::Identity& identity, bool unique) {
  constexpr size_t kHashDigits = 8;
  std::string suffix = "@" + identity.provider;
  if (unique) suffix.insert(0, "-" + hex(sha256(identity_text(identity))).substr(0, kHashDigits));
  std::string name = identity.name.substr(0, shard::kMaxUserNameBytes - suffix.size());
  std::ranges::replace_if(
      name,
      [](char c) {
        return c != '.' && !shard::valid_user_name({&c, 1});
      },
      '-');
  return name_in_tenant(identity.tenant, name + suffix);
}

}  // namespace

Authenticator::Authenticator(Runtime& runtime, store::Store& store,
                             std::shared_ptr<const RootKeys> root, oidc::Client* providers)
    : runtime_(runtime),
      store_(store),
      root_(std::move(root)),
      providers_(providers),
      tokens_(root_->all().front().secret_key,
              root_->all().size() > 1 ? root_->all().back().secret_key : ""),
      root_keys_(keys_of_root(*root_)) {}

WallTime Authenticator::time_of(store::GetTime::Which which) const {
  const auto time = store_.ask(store::GetTime{which}, store::for_front(kNever));
  return time.ok() ? *time : runtime_.clock().wall();
}

WallTime Authenticator::now() const {
  return time_of(store::GetTime::Which::kAgreed);
}

WallTime Authenticator::earliest() const {
  return time_of(store::GetTime::Which::kEarliest);
}

WallTime Authenticator::latest() const {
  return time_of(store::GetTime::Which::kLatest);
}

// A session from a step that was taken back must not work again when its date comes. Nodes measure
// the same step differently, because their records of a stop have different ages.
bool Authenticator::is_from_a_false_step(const auth::Session& session) const {
  if (session.doubted_step <= auth::kMaxClockSkew) return false;
  return now() - time_of(store::GetTime::Which::kWithoutLastStep) < session.doubted_step / 2;
}

Result<Authenticator::Key> Authenticator::find_lasting_key(std::string_view access_key,
                                                           Instant deadline) {
  if (access_key == root_->all().front().access_key) return root_keys_.front();
  if (access_key != root_->all().back().access_key) return find_key_of_user(access_key, deadline);
  // A user who already has the name of root's new key is not locked out. Otherwise root must not
  // wait for shard 0, which may have no leader.
  const std::optional<bool> is_taken = root_->new_name_is_taken();
  if (is_taken && !*is_taken) return root_keys_.back();
  if (!is_taken) deadline = std::min(deadline, after(runtime_.clock(), kNamesakeTimeout));
  Result<Key> key = find_key_of_user(access_key, deadline);
  if (!key.ok()) return root_keys_.back();
  return key;
}

const Authenticator::Key* Authenticator::second_key(const auth::Principal& tried) const {
  const bool has_two = root_keys_.size() > 1 && tried.credential == root_keys_[0].who.credential &&
                       tried.credential->key == root_keys_[1].who.credential->key;
  return has_two ? &root_keys_[1] : nullptr;
}

const Authenticator::Key* Authenticator::second_key(const auth::Principal& tried,
                                                    const auth::VerifyResult& result) const {
  const auto* const error = std::get_if<auth::AuthError>(&result);
  // Without x-amz-content-sha256, a mismatch is blamed on that.
  const bool mismatch =
      error != nullptr && (error->failure == auth::AuthFailure::kSignatureMismatch ||
                           error->failure == auth::AuthFailure::kMissingContentSha256);
  return mismatch ? second_key(tried) : nullptr;
}

Result<Authenticator::Key> Authenticator::find_key(const auth::Credentials& shown,
                                                   std::string_view token, Instant deadline) {
  DRUMLIN_ASSIGN(Key key, find_key(shown.access_key, token, deadline));
  const Key* const second = second_key(key.who);
  if (second != nullptr && constant_time_equal(shown.secret_key, second->secret)) return *second;
  return key;
}

Result<Authenticator::Key> Authenticator::find_key_of_user(std::string_view access_key,
                                                           Instant deadline) {
  DRUMLIN_ASSIGN(store::UserTablePtr table,
                 store_.ask(store::GetUsers{}, store::for_front(deadline)));
  if (table != cached_table_ || cached_keys_.size() > kMaxCachedKeys) {
    cached_keys_.clear();
    cached_table_ = std::move(table);
  }
  auto cached = cached_keys_.find(access_key);
  if (cached == cached_keys_.end()) {
    const auto found = cached_table_->key(access_key);
    if (!found || found->key->state != shard::UserState::kActive ||
        found->user->state != shard::UserState::kActive) {
      return unknown_caller();
    }
    const CachedKey fresh{key_for(cached_table_->principal(*found), *found->key)};
    cached = cached_keys_.emplace(access_key, fresh).first;
  }
  Key out = cached->second.key;
  const WallTime expires = out.who.credential->key_expires;
  if (expires != WallTime() && expires <= latest()) return unknown_caller();
  return out;
}

Result<Authenticator::Key> Authenticator::find_parent_key(const auth::Session& session,
                                                          Instant deadline) {
  DRUMLIN_ASSIGN(Key parent, find_lasting_key(session.parent_key, deadline));
  if (!session.parent_stamp.empty()) {
    const Key* const second = second_key(parent.who);
    if (second != nullptr && session.parent_stamp == second->who.credential->stamp) return *second;
    if (session.parent_stamp != parent.who.credential->stamp) return unknown_caller();
  } else if (parent.who.is_root()) {
    // Under a later name of root's key, the session can only be that of a former user.
    if (session.parent_key != root_->first_access_key()) return unknown_caller();
  } else {
    const auto found = cached_table_->key(session.parent_key);
    if (!found || !may_have_issued(*found->key, session)) return unknown_caller();
  }
  return parent;
}

void Authenticator::note_use(const auth::Principal& who) {
  if (who.kind != auth::Principal::Kind::kUser || !who.credential || who.credential->session)
    return;
  const auto cached = cached_keys_.find(who.credential->key);
  if (cached == cached_keys_.end() || !cached_table_->has_journal()) return;
  const Instant time = runtime_.clock().now();
  if (time < cached->second.next_use_noted) return;
  cached->second.next_use_noted = time + kUseNoticeInterval;
  store_.tell(store::KeyUsed{who.credential->key, who.credential->serial});
}

Result<Authenticator::Key> Authenticator::find_key(std::string_view access_key,
                                                   std::string_view token, Instant deadline) {
  if (token.empty()) return find_lasting_key(access_key, deadline);
  auto session = tokens_.open(token);
  if (!session || session->access_key != access_key)
    return Status(Code::kInvalidArgument, "the session token is not that of the access key");
  DRUMLIN_ASSIGN(auth::Principal who, principal_of(*session, deadline));
  return Key{std::move(who), tokens_.secret_key_of(*session)};
}

// Clients use the same session for many requests.
Result<auth::UserPolicy> Authenticator::policy_of(const auth::Session& session) {
  const auto known = policies_.find(session.policy);
  if (known != policies_.end()) return known->second;
  DRUMLIN_ASSIGN(auth::UserPolicy parsed, auth::UserPolicy::parse(session.policy));
  if (policies_.size() == kRemembered) policies_.clear();
  policies_.emplace(session.policy, parsed);
  return parsed;
}

// The role, or the user of single sign-on.
Result<auth::Principal> Authenticator::user_of(const auth::Session& session, Instant deadline) {
  DRUMLIN_ASSIGN(auto table, store_.ask(store::GetUsers{}, store::for_front(deadline)));
  // Another node may have created the user a moment ago.
  if (table->version() < session.user - first_user_of(tenant_of_user(session.user))) {
    DRUMLIN_ASSIGN(table, store_.ask(store::GetUsers{/*now=*/true}, store::for_front(deadline)));
  }
  const shard::UserRecord* const user = table->user(session.user);
  if (user == nullptr || user->identity.empty() || user->state != shard::UserState::kActive)
    return unknown_caller();
  return table->principal(*user, {session.groups, session.policies});
}

Result<auth::Principal> Authenticator::principal_of(const auth::Session& session,
                                                    Instant deadline) {
  const WallTime time = latest();
  if (session.expires <= time)
    return Status(Code::kFailedPrecondition, "the session expired at " + rfc3339(session.expires));
  if (session.begins > time + auth::kMaxClockSkew || is_from_a_false_step(session)) {
    return Status(Code::kFailedPrecondition,
                  "the session was issued while the clocks were ahead: ask for a new one");
  }
  auth::Principal who;
  auth::Credential credential;
  std::vector<auth::Rights::Limit> limits;
  if (session.user == 0 || !session.parent_key.empty()) {
    DRUMLIN_ASSIGN(Key parent, find_parent_key(session, deadline));
    who = std::move(parent.who);
    credential = *who.credential;
  }
  if (session.user != 0) {
    // The session of a role ends with the key that assumed it, and has that key's limits.
    if (who.rights) limits = who.rights->limits;
    DRUMLIN_ASSIGN(who, user_of(session, deadline));
  }
  if (!session.policy.empty()) {
    DRUMLIN_ASSIGN(auth::UserPolicy policy, policy_of(session));
    limits.push_back({"the session's policy", {{"", std::move(policy)}}});
  }
  auth::narrow(who, std::move(limits));
  who.token_issued = session.issued;
  credential.session = session;
  who.credential = std::make_shared<const auth::Credential>(std::move(credential));
  return who;
}

Result<auth::Principal> Authenticator::confirm(const auth::Principal& who, Instant deadline) {
  if (!who.credential) return who;
  const auth::Session shown = who.credential->derive();
  auth::Principal out;
  if (who.credential->session) {
    DRUMLIN_ASSIGN(out, principal_of(shown, deadline));
  } else {
    DRUMLIN_ASSIGN(Key key, find_parent_key(shown, deadline));
    out = std::move(key.who);
  }
  out.address = who.address;
  return out;
}

Result<oidc::Identity> Authenticator::verify(std::string_view token) {
  if (providers() == nullptr)
    return Status(Code::kInvalidArgument, "no identity provider is configured: see oidc.providers");
  return providers_->verify(runtime_, token, now());
}

// Two nodes may do this at once. They choose the same name, so one of them finds the other's user.
Result<uint64_t> Authenticator::create_user(const oidc::Identity& identity, Instant deadline,
                                            oidc::TokenNote& note) {
  const store::Call call{deadline, {auth::Principal::root(), "drumlin:SignIn"}};
  for (const bool unique : {false, true}) {
    const shard::CreateUser create{user_name_for(identity, unique), identity_text(identity)};
    const Status created = store_.ask(store::ChangeUsers{create}, call).status();
    if (created.is(Code::kTooLarge) || created.is(Code::kInvalidArgument))
      return no_access("no user can be created: " + created.message());
    if (created.ok() || created.is(Code::kOutcomeUnknown)) note.created_user = create.user;
    if (!created.is(Code::kAlreadyExists)) DRUMLIN_TRY(created);
    DRUMLIN_ASSIGN(const auto table, store_.ask(store::GetUsers{/*now=*/true}, call));
    if (const auto* const user = table->federated_user(identity.tenant, create.identity))
      return user->id;
  }
  return no_access("another user has the name \"" + user_name_for(identity, true) + "\"");
}

Status Authenticator::record_sign_in(uint64_t user, const shard::Claims& claims, Instant deadline) {
  const store::Call call{deadline, {auth::Principal::root(), "drumlin:SignIn"}};
  const auto record = [&](shard::Claims which) {
    return store_.ask(store::ChangeUsers{shard::RecordSignIn{user, std::move(which)}}, call)
        .status();
  };
  Status recorded = record(claims);
  if (!recorded.is(Code::kTooLarge)) return recorded;
  // A full table must not keep its administrators out. The user's keys lose their groups instead.
  DRUMLIN_ASSIGN(const auto table, store_.ask(store::GetUsers{}, call));
  const shard::UserRecord* const known = table->user(user);
  return known == nullptr ? Status() : record(claims_with_deny(known->last_sign_in, *table));
}

Result<auth::Session> Authenticator::session_of(const oidc::Identity& identity, Instant deadline,
                                                oidc::TokenNote& note) {
  note = {identity.issuer, identity.subject};
  DRUMLIN_ASSIGN(const auto table,
                 store_.ask(store::GetUsers{/*now=*/true}, store::for_front(deadline)));
  if (identity.tenant != kDefaultTenant && table->tenant(identity.tenant) == nullptr)
    return no_access("there is no tenant \"" + identity.tenant + "\"");
  const auto* const user = table->federated_user(identity.tenant, identity_text(identity));
  if (user != nullptr && user->state != shard::UserState::kActive)
    return no_access("the user \"" + user->name + "\" is disabled");
  const Result<shard::Claims> claims = claims_of(identity, *table);
  // Even if the sign-in is refused below: the user's keys must lose what the provider has taken.
  if (user != nullptr && table->has_journal()) {
    const shard::Claims left = claims.ok() ? *claims : claims_with_deny(user->last_sign_in, *table);
    if (left != user->last_sign_in) DRUMLIN_TRY(record_sign_in(user->id, left, deadline));
  }
  DRUMLIN_TRY(claims.status());
  auth::Session out;
  out.issued = now();
  out.expires = identity.expires;
  out.groups = claims->groups;
  out.policies = claims->policies;
  const bool has_own_rights =
      user != nullptr && !(user->groups.empty() && table->rights_of(*user).policies.empty());
  if (out.groups.empty() && out.policies.empty() && !has_own_rights) {
    return no_access(fmt::format(
        "the token of \"{}\" names no group and no policy that exists here: an administrator must "
        "create one of its groups, or add a rule to oidc.rules",
        identity.name));
  }
  DRUMLIN_ASSIGN(out.user, user != nullptr ? user->id : create_user(identity, deadline, note));
  if (user == nullptr && table->has_journal())
    DRUMLIN_TRY(record_sign_in(out.user, *claims, deadline));
  return out;
}

Result<auth::Session> Authenticator::session_of_bearer(std::string_view token, Instant deadline,
                                                       oidc::TokenNote& note) {
  std::string hash(as_view(sha256(token)));
  const Instant began = runtime_.clock().now();
  const auto known = bearers_.find(hash);
  if (known != bearers_.end() && began < known->second.verified + kBearerRemembered) {
    note = known->second.note;
    return known->second.session;
  }
  DRUMLIN_ASSIGN(const oidc::Identity identity, verify(token));
  DRUMLIN_ASSIGN(auth::Session session, session_of(identity, deadline, note));
  if (bearers_.size() >= kRemembered) bearers_.clear();
  bearers_.insert_or_assign(std::move(hash),
                            Bearer{session, began, {identity.issuer, identity.subject}});
  return session;
}

std::string Authenticator::issue(auth::Session& session, Duration lifetime,
                                 auth::SessionTokens::Use use) {
  const std::string random = runtime_.secure_bytes(kTemporaryKeyLetters);
  session.access_key = kTemporaryKeyPrefix;
  for (const char c : random) {
    session.access_key +=
        kTemporaryKeyAlphabet[static_cast<unsigned char>(c) % kTemporaryKeyAlphabet.size()];
  }
  // One that is derived from another keeps its time, by which policies revoke both.
  if (session.issued == WallTime()) session.issued = now();
  session.begins = latest();
  session.expires = session.begins + lifetime;
  session.doubted_step =
      std::max(session.begins - time_of(store::GetTime::Which::kReached), Duration(0));
  if (!session.sealed_by) session.sealed_by = root_->issuing();
  const std::string nonce = runtime_.secure_bytes(kAeadNonceBytes);
  return tokens_.seal(session, nonce, use);
}

}  // namespace drumlin::identity
