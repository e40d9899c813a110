// AWS Signature Version 4, as S3 uses it: verifying requests by header or by presigned query,
// signing them (simulator, tests, tools), and the chains of signatures over streamed chunks. Pure;
// nothing yields.
//
// A request is good if its signature covers method, path, query, host, every x-amz-* header and
// a payload declaration, was made with the secret of a known key, for our region and service "s3",
// at most 15 minutes away from our clock. In which forms a client may sign them: auth/canonical.h.
// Requests of Version 2 go through the same Verifier: auth/sigv2.h.
// https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-auth-using-authorization-header.html
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/canonical.h"
#include "auth/credentials.h"
#include "auth/verdict.h"
#include "base/time.h"

namespace drumlin::auth {

inline constexpr Duration kMaxClockSkew = 15min;
inline constexpr uint64_t kMaxPresignedSeconds = 604800;

// Derived keys that have verified a signature: deriving one costs more than all else in a check. Asked
// with the secret itself, so that a secret that has changed finds nothing. Bounded; what was not used
// for longest goes. Only who can sign gets a place.
class SigningKeys {
 public:
  std::optional<std::string> find(std::string_view secret, std::string_view date,
                                  std::string_view region, std::string_view service);
  void keep(std::string_view secret, std::string_view date, std::string_view region,
            std::string_view service, std::string_view key);
  size_t size() const { return entries_.size(); }
  static constexpr size_t kMost = 64;

 private:
  struct Entry {
    std::string secret, date, region, service, key;
  };
  std::vector<Entry> entries_;  // the one used last comes first
};

// What the fields of a POST form say of its policy, as sent. Version 4: all but access_key.
// https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-authentication-HTTPPOST.html
struct SignedPolicy {
  std::string_view policy;  // base64, which is what was signed
  std::string_view signature;
  std::string_view algorithm;
  std::string_view credential;
  std::string_view date;
  std::string_view access_key;  // of Version 2
};

// What becomes of an Authorization header of Version 2.
enum class HeaderV2 : uint8_t {
  kUnsupported,
  kTurnedOff,  // the refusal names the setting
  kAccepted,
};

struct Verifier {
  std::string region;  // empty: any
  SecretLookup lookup;
  bool presigned_v2 = true;  // false: such queries and forms are refused as unsupported
  HeaderV2 header_v2 = HeaderV2::kUnsupported;
  mutable SigningKeys keys{};
  std::string_view service = "s3";

  // By Authorization header, or by query if it has X-Amz-Algorithm or, for Version 2, AWSAccessKeyId; not by both.
  VerifyResult verify(const RequestView& request, WallTime now) const {
    return verify(request, now, lookup);
  }
  // With the lookup of this one request.
  VerifyResult verify(const RequestView& request, WallTime now,
                      const SecretLookup& secret_of) const;

  // Until when a policy may be used it says itself: no clock is asked.
  VerifyResult verify_policy(const SignedPolicy& form, const SecretLookup& secret_of) const;
};

struct Signed {
  std::string amz_date;        // to be sent as x-amz-date
  std::string content_sha256;  // to be sent as x-amz-content-sha256
  std::string authorization;
  std::string signature;
  SigningContext context;
};

// Signs all headers of `request` (host must be among them, x-amz-date, x-amz-content-sha256 and
// authorization must not) and the two that it returns. `payload`: hex SHA-256 or one of the
// constants.
Signed sign(const RequestView& request, const Credentials& credentials, std::string_view region,
            WallTime now, std::string_view payload);

// The target with the query of a presigned request added; `headers` (host among them) are signed.
std::string presign(const RequestView& request, const Credentials& credentials,
                    std::string_view region, WallTime now, uint64_t expires_seconds);

std::string signing_key(std::string_view secret, std::string_view date, std::string_view region,
                        std::string_view service);

// The signatures of one streamed body, each covering the one before it. The same object serves the
// side that makes them and the side that checks them.
class ChunkChain {
 public:
  ChunkChain(SigningContext context, std::string seed_signature);

  // Signature of the next chunk, whose data has this digest (the last one: of no data). Advances.
  std::string next(std::string_view data_sha256_hex);
  // Signature of the trailer, after the last chunk; `canonical`: "name:value\n" each, as sent.
  // Advances.
  std::string trailer(std::string_view canonical);

 private:
  std::string advance(std::string string_to_sign);
  SigningContext context_;
  std::string previous_;
};

}  // namespace drumlin::auth
