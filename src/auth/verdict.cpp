#include "auth/verdict.h"
#include "base/text/text.h"

#include <utility>

namespace drumlin::auth {
std::optional<AuthError> read_payload(std::string_view declared, Verified& out) {
  static constexpr std::pair<std::string_view, PayloadKind> kKinds[] = {
      {kUnsignedPayloadText, PayloadKind::kUnsigned},
      {kStreamingSignedText, PayloadKind::kStreamingSigned},
      {kStreamingSignedTrailerText, PayloadKind::kStreamingSignedTrailer},
      {kStreamingUnsignedTrailerText, PayloadKind::kStreamingUnsignedTrailer},
  };
  for (const auto& [name, kind] : kKinds) {
    if (declared != name) continue;
    out.payload = kind;
    return std::nullopt;
  }
  if (is_hex_digest(declared)) {
    out.payload = PayloadKind::kExact;
    out.payload_sha256 = declared;
    return std::nullopt;
  }
  if (declared.substr(0, 10) == "STREAMING-") {
    return AuthError{AuthFailure::kUnsupported, "This streaming payload is not supported."};
  }
  return AuthError{AuthFailure::kInvalidContentSha256,
                   "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, "
                   "STREAMING-UNSIGNED-PAYLOAD-TRAILER, STREAMING-AWS4-HMAC-SHA256-PAYLOAD, "
                   "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER, or a valid sha256 value."};
}

AuthError unknown_access_key() {
  return {AuthFailure::kUnknownAccessKey,
          "The AWS Access Key Id you provided does not exist in our records."};
}

AuthError signature_mismatch() {
  return {AuthFailure::kSignatureMismatch,
          "The request signature we calculated does not match the signature you "
          "provided. Check your key and signing method."};
}

}  // namespace drumlin::auth
