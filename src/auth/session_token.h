// Temporary credentials: an access key, a secret key and a session token. They expire, and allow at
// most what their creator may do.
//
// The cluster stores nothing about them. The token holds the whole Session, encrypted with a key
// derived from root's secret key, which all nodes have. So a session ends when it expires, when the
// access key that created it is removed, or when root's secret key changes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <vector>

#include "base/time.h"

namespace drumlin::auth {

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
};

class SessionTokens {
 public:
  explicit SessionTokens(std::string_view root_secret_key);

  // A token is visible in presigned URLs, and useless without its secret key. A cookie is a secret
  // by itself. So neither opens as the other.
  enum class Use : uint8_t { kToken, kCookie };

  // `nonce`: kAeadNonceBytes random bytes.
  std::string seal(const Session& session, std::string_view nonce, Use use = Use::kToken) const;
  // Returns nullopt if this cluster did not issue the token. Does not check the expiry.
  std::optional<Session> open(std::string_view token, Use use = Use::kToken) const;
  std::string secret_key_of(std::string_view access_key) const;

 private:
  std::string token_key_;
  std::string secrets_key_;
};

}  // namespace drumlin::auth
