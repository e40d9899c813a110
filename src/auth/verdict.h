// The result of verifying a request's signature, of either version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/time.h"

namespace drumlin::auth {

inline constexpr std::string_view kUnsignedPayloadText = "UNSIGNED-PAYLOAD";
inline constexpr std::string_view kStreamingSignedText = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
inline constexpr std::string_view kStreamingSignedTrailerText =
    "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
inline constexpr std::string_view kStreamingUnsignedTrailerText =
    "STREAMING-UNSIGNED-PAYLOAD-TRAILER";

// What x-amz-content-sha256 says of the body.
enum class PayloadKind : uint8_t {
  kExact,  // its SHA-256
  kUnsigned,
  kStreamingSigned,
  kStreamingSignedTrailer,
  kStreamingUnsignedTrailer,
};
constexpr bool is_streaming(PayloadKind kind) {
  return kind >= PayloadKind::kStreamingSigned;
}

enum class AuthFailure : uint8_t {
  kMissing,      // credentials are missing or incomplete
  kUnsupported,  // an unsupported mechanism or payload kind
  kMalformed,    // the Authorization header or the query's X-Amz-* (message: what)
  kTwoMechanisms,
  kWrongRegion,  // a special case of kMalformed: the response names the right region
  kUnknownAccessKey,
  kSignatureMismatch,
  kTimeSkewed,
  kExpired,          // a presigned URL has expired
  kInvalidDate,      // no usable x-amz-date
  kUnsignedHeaders,  // host or an x-amz-* header is outside the signature (message: which)
  kMissingContentSha256,
  kInvalidContentSha256,
};

struct AuthError {
  AuthFailure failure;
  std::string message;  // for the client; AWS's words where it has some
};

// The state needed to verify the signed chunks of a request's body.
struct SigningContext {
  std::string key;       // derived for one day, region and service; keep it secret
  std::string amz_date;  // "20130524T000000Z"
  std::string scope;     // "20130524/us-east-1/s3/aws4_request"
};

struct Verified {
  std::string access_key;
  bool presigned = false;
  PayloadKind payload = PayloadKind::kUnsigned;
  std::string payload_sha256;  // lower-case hex, for kExact
  std::string signature;       // the seed of a chunk chain
  SigningContext context;
  std::optional<WallTime> signed_at;  // only of Version 4
};

using VerifyResult = std::variant<Verified, AuthError>;

// Fills in what x-amz-content-sha256 declares.
std::optional<AuthError> read_payload(std::string_view declared, Verified& out);

AuthError unknown_access_key();
AuthError signature_mismatch();

}  // namespace drumlin::auth
