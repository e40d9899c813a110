#include "auth/sigv2.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <map>
#include <utility>

#include "auth/sigv4.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"

namespace drumlin::auth {
namespace {

// Every parameter that selects an operation, of S3 or of MinIO, or overrides a response header.
// Amazon documents fewer. A request that leaves one of the others unsigned is rejected, so none can
// be added to a URL. `list-type` only selects a listing's format, and SDKs do not sign it.
constexpr auto kSignedParameters = std::to_array<std::string_view>({
    "abac",
    "accelerate",
    "acl",
    "analytics",
    "append",
    "attributes",
    "cors",
    "delete",
    "encryption",
    "events",
    "intelligent-tiering",
    "inventory",
    "legal-hold",
    "lifecycle",
    "location",
    "logging",
    "metadata",
    "metadataConfiguration",
    "metadataTable",
    "metrics",
    "notification",
    "object-lock",
    "ownershipControls",
    "partNumber",
    "policy",
    "policyStatus",
    "publicAccessBlock",
    "renameObject",
    "replication",
    "replication-metrics",
    "replication-reset",
    "replication-reset-status",
    "requestPayment",
    "response-cache-control",
    "response-content-disposition",
    "response-content-encoding",
    "response-content-language",
    "response-content-type",
    "response-expires",
    "restore",
    "retention",
    "select",
    "select-type",
    "session",
    "tagging",
    "torrent",
    "uploadId",
    "uploads",
    "versionId",
    "versioning",
    "versions",
    "website",
});

// Returns the value of a parameter that occurs exactly once, else an empty string.
std::string_view once(const Parameters& query, std::string_view name) {
  std::string_view found;
  for (const auto& [each, value] : query) {
    if (each != name) continue;
    if (!found.empty()) return {};
    found = value;
  }
  return found;
}

// Returns the value of a header, or else of the parameter that a presigner moved it to.
std::string_view header_or_parameter(const RequestView& request, const Parameters& query,
                                     std::string_view name) {
  const std::vector<std::string_view> values = values_of(request, name);
  if (!values.empty()) return values.front();
  const auto found = std::find_if(query.begin(), query.end(), [&](const auto& parameter) {
    return lower(parameter.first) == name;
  });
  return found == query.end() ? std::string_view() : found->second;
}

// The signature covers one value, so a second one could take its place unsigned.
bool is_ambiguous(const RequestView& request, const Parameters& query, std::string_view name) {
  std::vector<std::string_view> values = values_of(request, name);
  const bool in_headers = !values.empty();
  for (const auto& [each, value] : query) {
    if (!in_headers && lower(each) == name) values.push_back(value);
  }
  return std::adjacent_find(values.begin(), values.end(), std::not_equal_to()) != values.end();
}

// "name:value\n" each, in the order of their names. In a URL the expiry stands for x-amz-date.
std::string amz_headers(const RequestView& request, const Parameters& query, bool presigned) {
  std::map<std::string, std::string> joined;
  const auto add = [&](std::string_view name, std::string_view value) {
    std::string lower_name = lower(name);
    if (!lower_name.starts_with("x-amz-") || (presigned && lower_name == "x-amz-date")) return;
    const auto [entry, is_new] = joined.try_emplace(std::move(lower_name), trim(value));
    if (!is_new) entry->second.append(",").append(trim(value));
  };
  for (const HeaderView& header : request.headers)
    add(header.name, header.value);
  // A client may send as a header what the presigner has also put into the query.
  for (const auto& [name, value] : query) {
    const std::vector<std::string_view> sent = values_of(request, lower(name));
    if (sent.size() != 1 || trim(sent.front()) != value) add(name, value);
  }
  std::string out;
  for (const auto& [name, value] : joined)
    out.append(name).append(":").append(value).append("\n");
  return out;
}

// "?acl&versionId=1": sorted by name, values not encoded; or nothing.
std::string subresources(const Parameters& query) {
  Parameters chosen;
  std::copy_if(query.begin(), query.end(), std::back_inserter(chosen),
               [](const auto& parameter) { return contains(kSignedParameters, parameter.first); });
  std::sort(chosen.begin(), chosen.end());
  std::string out;
  for (const auto& [name, value] : chosen) {
    out.append(out.empty() ? "?" : "&").append(name);
    if (!value.empty()) out.append("=").append(value);
  }
  return out;
}

// Values are signed without encoding, so "a=1&b=2" also stands for a single parameter a, whose
// value has swallowed b.
bool swallows_parameter(const Parameters& query) {
  return std::ranges::any_of(query, [](const auto& parameter) {
    const size_t mark = parameter.second.find('&');
    if (mark == std::string::npos || !contains(kSignedParameters, parameter.first)) return false;
    const std::string_view rest = std::string_view(parameter.second).substr(mark + 1);
    return std::ranges::any_of(split(rest, '&'), [&](std::string_view piece) {
      const std::string_view name = cut(piece, '=').first;
      return name >= parameter.first && contains(kSignedParameters, name);
    });
  });
}

// "/b" and "/b/" are one bucket, and botocore signs the second for the first.
std::vector<std::string> resource_forms(std::string_view path) {
  std::vector<std::string> forms = path_forms(path, SIZE_MAX);
  const size_t slash = path.find('/', 1);
  if (path.size() > 1 && slash == std::string_view::npos) {
    forms.push_back(std::string(path) + "/");
  } else if (path.size() > 1 && slash == path.size() - 1) {
    forms.emplace_back(path.substr(0, slash));
  }
  return forms;
}

// The part of the string to sign before the resource. Returns nullopt if a repeated value or a line
// break in the query would let one string stand for two requests.
std::optional<std::string> signed_head(const RequestView& request, const Parameters& query,
                                       std::string_view time, bool presigned) {
  std::string out(request.method);
  for (const std::string_view name : {"content-md5", "content-type"}) {
    if (is_ambiguous(request, query, name)) return std::nullopt;
    out.append("\n").append(header_or_parameter(request, query, name));
  }
  out.append("\n").append(time).append("\n").append(amz_headers(request, query, presigned));
  const bool clear = std::none_of(query.begin(), query.end(), [](const auto& parameter) {
    const std::string name = lower(parameter.first);
    return (name.starts_with("x-amz-") || name.starts_with("content-")) &&
           (name + parameter.second).find('\n') != std::string::npos;
  });
  return clear ? std::optional(out) : std::nullopt;
}

// What a query or an Authorization header says, not yet believed.
struct ClaimV2 {
  std::string_view access_key;
  std::string_view signature;
  std::vector<std::string_view> times;  // what the signer may have put into the line of the date
  bool presigned = false;
};

VerifyResult check_claim(const RequestView& request, const Parameters& query, const ClaimV2& claim,
                         const SecretLookup& secret_of) {
  Verified out;
  out.presigned = claim.presigned;
  const std::string_view payload = header_or_parameter(request, query, "x-amz-content-sha256");
  if (!payload.empty()) {
    if (auto failed = read_payload(payload, out)) return std::move(*failed);
  }
  if (out.payload == PayloadKind::kStreamingSigned ||
      out.payload == PayloadKind::kStreamingSignedTrailer) {
    return AuthError{AuthFailure::kUnsupported,
                     "Signed chunks need a request that is signed with AWS4-HMAC-SHA256."};
  }
  const std::optional<std::string> secret = secret_of(claim.access_key);
  if (!secret.has_value()) return unknown_access_key();
  out.access_key = claim.access_key;
  if (swallows_parameter(query)) return signature_mismatch();
  const std::string chosen = subresources(query);
  std::string path(cut(request.target, '?').first);
  if (!request.bucket.empty()) path.insert(0, "/" + std::string(request.bucket));
  for (const std::string_view time : claim.times) {
    const std::optional<std::string> head = signed_head(request, query, time, claim.presigned);
    if (!head.has_value()) break;
    for (const std::string& resource : resource_forms(path)) {
      const std::string made = base64_encode(hmac_sha1(*secret, *head + resource + chosen));
      if (constant_time_equal(made, claim.signature)) return out;
    }
  }
  return signature_mismatch();
}

}  // namespace

VerifyResult verify_presigned_v2(const RequestView& request, const Parameters& query, WallTime now,
                                 const SecretLookup& secret_of) {
  const std::string_view access_key = once(query, "AWSAccessKeyId");
  const std::string_view expires = once(query, "Expires");
  std::string signature(once(query, "Signature"));
  if (access_key.empty() || expires.empty() || signature.empty()) {
    return AuthError{AuthFailure::kMissing,
                     "Query-string authentication requires the Signature, Expires and "
                     "AWSAccessKeyId parameters"};
  }
  // A plus sign of base64 that was not escaped.
  std::replace(signature.begin(), signature.end(), ' ', '+');
  int32_t seconds = 0;
  const auto [end, error] =
      std::from_chars(expires.data(), expires.data() + expires.size(), seconds);
  if (error != std::errc() || end != expires.data() + expires.size()) {
    return AuthError{AuthFailure::kInvalidDate,
                     "Invalid date (should be seconds since epoch): " + std::string(expires)};
  }
  if (now > WallTime(std::chrono::seconds(seconds))) {
    return AuthError{AuthFailure::kExpired, "Request has expired"};
  }
  return check_claim(request, query, {access_key, signature, {expires}, /*presigned=*/true},
                     secret_of);
}

VerifyResult verify_header_v2(const RequestView& request, const Parameters& query,
                              std::string_view authorization, WallTime now,
                              const SecretLookup& secret_of) {
  const std::string_view credential = trim(cut(authorization, ' ').second);
  const size_t colon = credential.rfind(':');
  if (colon == std::string_view::npos || colon == 0 || colon + 1 == credential.size()) {
    return AuthError{AuthFailure::kMalformed,
                     "The authorization header is malformed; expecting \"AWS KEY:SIGNATURE\"."};
  }
  const std::vector<std::string_view> amz_dates = values_of(request, "x-amz-date");
  const std::vector<std::string_view> dates = values_of(request, "date");
  std::optional<WallTime> time = request.date;
  if (!time && !amz_dates.empty()) time = parse_amz_date(amz_dates.front());
  if (!time || amz_dates.size() > 1 || dates.size() > 1) {
    return AuthError{AuthFailure::kInvalidDate,
                     "AWS authentication requires a valid Date or x-amz-date header"};
  }
  ClaimV2 claim{credential.substr(0, colon), credential.substr(colon + 1), dates};
  // Beside x-amz-date, Amazon leaves the line of Date empty, and some clients do not.
  if (!amz_dates.empty()) claim.times.emplace_back();
  VerifyResult result = check_claim(request, query, claim, secret_of);
  if (std::holds_alternative<Verified>(result) && std::chrono::abs(*time - now) > kMaxClockSkew) {
    return AuthError{AuthFailure::kTimeSkewed,
                     "The difference between the request time and the current time is too large."};
  }
  return result;
}

VerifyResult verify_policy_v2(const SignedPolicy& form, const SecretLookup& secret_of) {
  const std::optional<std::string> secret = secret_of(form.access_key);
  if (!secret.has_value()) return unknown_access_key();
  const std::string made = base64_encode(hmac_sha1(*secret, form.policy));
  if (!constant_time_equal(made, form.signature)) return signature_mismatch();
  Verified out;
  out.access_key = form.access_key;
  return out;
}

}  // namespace drumlin::auth
