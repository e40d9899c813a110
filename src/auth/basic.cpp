#include "auth/basic.h"

#include <utility>

#include "auth/authorization.h"
#include "base/hash/digest.h"

namespace drumlin::auth {

SecretLookup single_key(Credentials credentials) {
  return [credentials =
              std::move(credentials)](std::string_view access_key) -> std::optional<std::string> {
    if (access_key.empty() || access_key != credentials.access_key) return std::nullopt;
    return credentials.secret_key;
  };
}

std::optional<Credentials> parse_basic(std::string_view authorization) {
  const std::optional<std::string_view> token = token_of(authorization, "basic");
  std::string pair;
  if (!token || token->empty() || !base64_decode(*token, pair)) return std::nullopt;
  const size_t colon = pair.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return Credentials{pair.substr(0, colon), pair.substr(colon + 1)};
}

std::string make_basic(const Credentials& credentials) {
  return "Basic " + base64_encode(credentials.access_key + ":" + credentials.secret_key);
}

}  // namespace drumlin::auth
