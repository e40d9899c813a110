// Temporary credentials: an access key, a secret key and a session token. They expire, and allow at
// most what their creator may do.
//
// The cluster stores nothing about them. The token holds the whole Session, encrypted with a key
// derived from root's secret key, which all nodes have. So a session ends when it expires, when the
// access key that created it is deleted, expires or gets a new secret, or when the secret that
// sealed it is retired. It names that key by a stamp, which no later key of the same name has.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <vector>

#include "base/time.h"

namespace drumlin::auth {

inline constexpr Duration kMinSessionDuration = 15min;
inline constexpr Duration kMaxSessionDuration = 12h;

struct Session {
  std::string access_key;
  std::string parent_key;  // the access key that signed the request for the session
  WallTime expires{};
  std::string name;    // chosen by the client
  std::string policy;  // the session policy; empty: none
  WallTime issued{};
  // The role that was assumed. Or after single sign-on, instead of a parent key: the user, and what
  // the token's claims gave it.
  uint64_t user = 0;
  std::vector<std::string> groups = {};
  std::vector<std::string> policies = {};
  std::string parent_stamp = {};  // empty in tokens of earlier releases
  // From when `expires` was counted. Zero in tokens of earlier releases.
  WallTime begins{};
  // The step forward of the clocks that was in doubt then.
  Duration doubted_step{};
  // The rest is not sealed. For a token without a stamp: the latest time it can have been issued.
  WallTime issued_by{};
  bool from_cookie = false;
  // Which of root's secrets seals it. A derived session keeps that, or one that was forged with the
  // old secret could be exchanged for one that outlives it.
  std::optional<size_t> sealed_by = std::nullopt;
};

// What a caller has shown. A request that lasts checks it again, and new sessions are bound to it.
struct Credential {
  std::string key;  // the lasting access key behind the request; empty after single sign-on
  std::string stamp;
  uint64_t serial = 0;                            // shard::AccessKey::serial
  WallTime key_expires{};                         // zero: never
  std::optional<Session> session = std::nullopt;  // unless the caller has shown the key itself
  bool of_root = false;                           // `key` is one of the configuration

  // A session with the same rights, still without its own key and expiry.
  Session derive() const;
  // `wanted`, or less if the key expires before that.
  Duration lifetime(Duration wanted, WallTime now) const;
};

class SessionTokens {
 public:
  // While root's key is being changed, its new secret has the index 1.
  explicit SessionTokens(std::string_view root_secret_key, std::string_view new_secret_key = {});

  // A token is visible in presigned URLs, and useless without its secret key. A cookie is a secret
  // by itself. So neither opens as the other.
  enum class Use : uint8_t { kToken, kCookie };

  // `nonce`: kAeadNonceBytes random bytes.
  std::string seal(const Session& session, std::string_view nonce, Use use = Use::kToken) const;
  // Returns nullopt if this cluster did not issue the token. Does not check the expiry.
  std::optional<Session> open(std::string_view token, Use use = Use::kToken) const;
  std::string secret_key_of(const Session& session) const;
  // The key for the values of a single sign-on, under root's secret of that index.
  std::string sign_in_key(size_t index) const;

 private:
  struct Keys {
    std::string tokens;
    std::string secrets;
  };
  std::string secret_for(std::string_view name, size_t index) const;

  std::vector<Keys> keys_;
};

}  // namespace drumlin::auth
