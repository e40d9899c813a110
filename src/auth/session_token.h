// Temporary credentials: an access key, a secret key and a session token, which hold for some time and
// for at most what their maker may do.
//
// Nothing about them is stored. The token has all that a node must know of the session, encrypted
// under a key that follows from root's secret key, which all nodes have. So a session ends with its
// time, with the access key that it was made with, and with root's secret key.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace drumlin::auth {

inline constexpr Duration kLongestSession = 12h;

struct Session {
  std::string access_key;
  std::string made_with;  // the access key that signed the request for it
  WallTime expires{};
  std::string name;    // which the client gave it
  std::string policy;  // the text of its own; empty: none
  WallTime issued{};
};

class SessionTokens {
 public:
  explicit SessionTokens(std::string_view root_secret_key);

  // `nonce`: kAeadNonceBytes of chance.
  std::string seal(const Session& session, std::string_view nonce) const;
  // Nothing: it is no token of this cluster. It may have expired.
  std::optional<Session> open(std::string_view token) const;
  std::string secret_key_of(std::string_view access_key) const;

 private:
  std::string token_key_;
  std::string secrets_key_;
};

}  // namespace drumlin::auth
