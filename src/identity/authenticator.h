// Authenticator: finds the caller behind an access key, a session or a token of an identity
// provider, and issues sessions. Each frontend has its own.
//
// The first token with a new issuer and subject creates a user without keys (decision 60). So such
// callers own buckets, have quotas, and can be disabled like any other.
//
// A credential is bound to the identity behind it, never to a name (decision 80). Disabling a key
// or user suspends its sessions; deleting it, or replacing the secret, ends them for good.
//
// Errors: kNotFound (no such key or user, or it is disabled or has expired), kInvalidArgument (a
// token is not accepted), kFailedPrecondition (a token has expired), kPermissionDenied (a
// provider's token is valid, but gives no access), and those of the store. Lookups yield.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "auth/credentials.h"
#include "auth/session_token.h"
#include "auth/verdict.h"
#include "identity/root_keys.h"
#include "oidc/client.h"
#include "oidc/token_note.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::identity {

class Authenticator {
 public:
  struct Key {
    auth::Principal who;  // with its credential
    std::string secret;
  };

  // References must outlive it. `providers` may be null.
  Authenticator(Runtime& runtime, store::Store& store, std::shared_ptr<const RootKeys> root,
                oidc::Client* providers);

  // `token`: the session token of temporary credentials, or empty.
  Result<Key> find_key(std::string_view access_key, std::string_view token, Instant deadline);
  // The same for a caller who shows the secret, which remains to be compared with the key's.
  Result<Key> find_key(const auth::Credentials& shown, std::string_view token, Instant deadline);
  // While only root's secret is being changed, its access key has two. Returns the second, if the
  // signature did not match the first, whose caller is `tried`. Else null.
  const Key* second_key(const auth::Principal& tried, const auth::VerifyResult& result) const;
  Result<auth::Principal> principal_of(const auth::Session& session, Instant deadline);
  // For a request that lasts: the caller with its present rights, if its credential is still valid.
  Result<auth::Principal> confirm(const auth::Principal& who, Instant deadline);
  // Call it when a request has proved the secret of `who`. Records the use of a lasting key.
  void note_use(const auth::Principal& who);

  Result<oidc::Identity> verify(std::string_view token);
  // A session without an access key, which expires with the token.
  Result<auth::Session> session_of(const oidc::Identity& identity, Instant deadline,
                                   oidc::TokenNote& note);
  // Both together. Remembers the answer for a few seconds.
  Result<auth::Session> session_of_bearer(std::string_view token, Instant deadline,
                                          oidc::TokenNote& note);

  // Gives the session an access key and its times, and returns its token or cookie.
  std::string issue(auth::Session& session, Duration lifetime, auth::SessionTokens::Use use);

  const RootKeys& root() const { return *root_; }
  const auth::SessionTokens& tokens() const { return tokens_; }
  // Null if none is configured.
  oidc::Client* providers() const {
    return providers_ != nullptr && providers_->has_providers() ? providers_ : nullptr;
  }
  WallTime now() const;  // of the cluster
  // The latest that the time can be. Keys and sessions end by it.
  WallTime latest() const;
  WallTime earliest() const;

 private:
  WallTime time_of(store::GetTime::Which which) const;
  bool is_from_a_false_step(const auth::Session& session) const;

  struct Bearer {
    auth::Session session;
    Instant verified{};
    oidc::TokenNote note;
  };

  struct CachedKey {
    Key key;
    Instant next_use_noted{};
  };

  Result<Key> find_lasting_key(std::string_view access_key, Instant deadline);
  Result<Key> find_key_of_user(std::string_view access_key, Instant deadline);
  const Key* second_key(const auth::Principal& tried) const;
  Result<Key> find_parent_key(const auth::Session& session, Instant deadline);
  Result<auth::Principal> user_of(const auth::Session& session, Instant deadline);
  Result<auth::UserPolicy> policy_of(const auth::Session& session);
  Status record_sign_in(uint64_t user, const shard::Claims& claims, Instant deadline);
  Result<uint64_t> create_user(const oidc::Identity& identity, Instant deadline,
                               oidc::TokenNote& note);

  Runtime& runtime_;
  store::Store& store_;
  const std::shared_ptr<const RootKeys> root_;
  oidc::Client* const providers_;
  const auth::SessionTokens tokens_;
  const std::vector<Key> root_keys_;  // as RootKeys::all()
  store::UserTablePtr cached_table_;
  std::map<std::string, CachedKey, std::less<>> cached_keys_;      // from that table
  std::map<std::string, auth::UserPolicy, std::less<>> policies_;  // of sessions, by text
  std::map<std::string, Bearer> bearers_;                          // by the token's hash
};

}  // namespace drumlin::identity
