#include "auth/sigv4.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <optional>
#include <utility>
#include <vector>

#include "auth/sigv2.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::auth {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view kService = "s3";
constexpr std::string_view kTerminator = "aws4_request";
constexpr std::string_view kEmptySha256 =
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

std::string hmac(std::string_view key, std::string_view bytes) {
  return std::string(as_view(hmac_sha256(key, bytes)));
}

// What an Authorization header or a presigned query says, not yet believed.
struct Claim {
  std::string_view access_key, date, region, service, terminator;
  std::vector<std::string_view> signed_headers;
  std::string_view signed_headers_text;
  std::string_view signature;
  std::string scope() const {
    return std::string(date)
        .append("/")
        .append(region)
        .append("/")
        .append(service)
        .append("/")
        .append(terminator);
  }
};

AuthError malformed(std::string_view what, bool presigned) {
  if (presigned) return {AuthFailure::kMalformed, std::string(what)};
  return {AuthFailure::kMalformed, "The authorization header is malformed; " + std::string(what)};
}

// "key/20130524/us-east-1/s3/aws4_request"; the key itself may hold slashes.
bool parse_credential(std::string_view text, Claim& claim) {
  std::string_view* const parts[] = {&claim.terminator, &claim.service, &claim.region, &claim.date};
  for (std::string_view* part : parts) {
    const size_t slash = text.rfind('/');
    if (slash == std::string_view::npos) return false;
    *part = text.substr(slash + 1);
    text = text.substr(0, slash);
  }
  claim.access_key = text;
  return !text.empty();
}

// Lower case, ascending, none twice: the only form that a correct client makes.
bool parse_signed_headers(std::string_view text, Claim& claim) {
  claim.signed_headers_text = text;
  claim.signed_headers = split(text, ';');
  for (size_t i = 0; i < claim.signed_headers.size(); ++i) {
    const std::string_view name = claim.signed_headers[i];
    if (name.empty() || lower(name) != name) return false;
    if (i > 0 && name <= claim.signed_headers[i - 1]) return false;
  }
  return true;
}

AuthError other_mechanism() {
  return AuthError{AuthFailure::kUnsupported,
                   "The authorization mechanism you have provided is not supported. Please use "
                   "AWS4-HMAC-SHA256."};
}

// s3cmd changes to Version 4 if it gets exactly Amazon's message, so nothing is added for it. It is
// known by sending x-amz-date and no User-Agent.
AuthError header_v2_is_off(const RequestView& request) {
  AuthError error = other_mechanism();
  if (!values_of(request, "user-agent").empty() || values_of(request, "x-amz-date").empty())
    error.message += " To accept Signature Version 2, set auth.header_v2 = true on the server.";
  return error;
}

std::optional<AuthError> parse_header(std::string_view text, Claim& claim) {
  if (text.substr(0, kAlgorithm.size()) != kAlgorithm || text.size() == kAlgorithm.size() ||
      text[kAlgorithm.size()] != ' ') {
    return other_mechanism();
  }
  std::string_view credential, names;
  for (std::string_view part : split(text.substr(kAlgorithm.size()), ',')) {
    part = trim(part);
    const size_t equals = std::min(part.find('='), part.size());
    const std::string_view name = part.substr(0, equals);
    const std::string_view value = part.substr(std::min(equals + 1, part.size()));
    std::string_view* slot = name == "Credential"      ? &credential
                             : name == "SignedHeaders" ? &names
                             : name == "Signature"     ? &claim.signature
                                                       : nullptr;
    if (slot == nullptr || !slot->empty()) {
      return malformed("an unknown or repeated component.", false);
    }
    *slot = value;
  }
  if (credential.empty() || names.empty() || claim.signature.empty()) {
    return malformed(
        "the authorization header requires three components: Credential, "
        "SignedHeaders, and Signature.",
        false);
  }
  if (!parse_credential(credential, claim)) {
    return malformed(
        "the Credential is mal-formed; expecting "
        "\"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".",
        false);
  }
  if (!parse_signed_headers(names, claim)) {
    return malformed("SignedHeaders must be lower case and in order.", false);
  }
  return std::nullopt;
}

AuthError wrong_date_form() {
  return malformed("X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"", true);
}

std::optional<AuthError> check_scope(const Claim& claim, std::string_view amz_date,
                                     const Verifier& verifier, bool presigned) {
  if (claim.terminator != kTerminator) {
    return malformed("the credential must end in \"aws4_request\".", presigned);
  }
  if (claim.service != verifier.service) {
    return malformed("incorrect service \"" + std::string(claim.service) +
                         "\". This endpoint belongs to \"" + std::string(verifier.service) + "\".",
                     presigned);
  }
  const std::string& region = verifier.region;
  if (claim.region != region && !region.empty()) {
    AuthError error = malformed(
        "the region '" + std::string(claim.region) + "' is wrong; expecting '" + region + "'",
        presigned);
    error.failure = AuthFailure::kWrongRegion;
    return error;
  }
  if (claim.date != amz_date.substr(0, 8)) {
    return malformed("Invalid credential date \"" + std::string(claim.date) +
                         "\". This date is not the same as X-Amz-Date: \"" +
                         std::string(amz_date.substr(0, 8)) + "\".",
                     presigned);
  }
  return std::nullopt;
}

// Everything that changes what a request means must be under its signature.
std::optional<AuthError> check_coverage(const RequestView& request, const Claim& claim) {
  const auto covered = [&](std::string_view name) {
    return std::binary_search(claim.signed_headers.begin(), claim.signed_headers.end(), name);
  };
  std::string missing = covered("host") ? "" : "host";
  for (const HeaderView& header : request.headers) {
    if (header.name.size() < 6) continue;
    const std::string name = lower(header.name);
    if (name.substr(0, 6) == "x-amz-" && !covered(name)) {
      if (!missing.empty()) missing.append(", ");
      missing.append(name);
    }
  }
  if (missing.empty()) return std::nullopt;
  return AuthError{AuthFailure::kUnsignedHeaders,
                   "There were headers present in the request which were not signed: " + missing};
}

std::string string_to_sign(std::string_view amz_date, std::string_view scope,
                           std::string_view canonical) {
  const std::string digest = hex(sha256(canonical));
  std::string out;
  out.reserve(kAlgorithm.size() + amz_date.size() + scope.size() + digest.size() + 3);
  out.append(kAlgorithm).append("\n").append(amz_date).append("\n").append(scope).append("\n");
  out.append(digest);
  return out;
}

// The signature that the client made, if it is of one of the first `most` forms of each part; else nothing. Either the
// target or the headers may differ from what is prescribed: all pairs would be much work for who sends nonsense.
std::optional<std::string> find_signature(const RequestView& request, const Claim& claim,
                                          std::string_view payload, const SigningContext& context,
                                          std::string_view without_parameter, size_t most) {
  const auto [path, query] = cut(request.target, '?');
  const std::vector<std::string> paths = path_forms(path, most);
  const std::vector<std::string> queries = query_forms(query, without_parameter, most);
  const std::vector<std::string> headers =
      header_forms(request.headers, claim.signed_headers, most);
  if (headers.empty()) return std::nullopt;
  std::string made;
  const auto is_over = [&](const std::string& a_path, const std::string& a_query,
                           const std::string& some_headers) {
    const std::string canonical = canonical_request(
        {request.method, a_path, a_query, some_headers, claim.signed_headers_text, payload});
    made =
        hex(hmac_sha256(context.key, string_to_sign(context.amz_date, context.scope, canonical)));
    return constant_time_equal(made, claim.signature);
  };
  for (const std::string& a_path : paths) {
    for (const std::string& a_query : queries) {
      if (is_over(a_path, a_query, headers.front())) return made;
    }
  }
  for (size_t i = 1; i < headers.size(); ++i) {
    if (is_over(paths.front(), queries.front(), headers[i])) return made;
  }
  return std::nullopt;
}

// Fills in what is derived from the claim, and compares. `payload` as it entered the signature.
std::optional<AuthError> check_signature(const RequestView& request, const Claim& claim,
                                         std::string_view amz_date, std::string_view payload,
                                         const Verifier& verifier, const SecretLookup& secret_of,
                                         Verified& out) {
  const std::optional<std::string> secret = secret_of(claim.access_key);
  if (!secret.has_value()) return unknown_access_key();
  out.access_key = claim.access_key;
  std::optional<std::string> key =
      verifier.keys.find(*secret, claim.date, claim.region, claim.service);
  const bool known = key.has_value();
  if (!known) key = signing_key(*secret, claim.date, claim.region, claim.service);
  out.context = {std::move(*key), std::string(amz_date), claim.scope()};
  const std::string_view without = out.presigned ? "X-Amz-Signature" : "";
  auto signature = find_signature(request, claim, payload, out.context, without, 1);
  if (!signature.has_value()) {
    signature = find_signature(request, claim, payload, out.context, without, SIZE_MAX);
  }
  if (!signature.has_value()) return signature_mismatch();
  if (!known) {
    verifier.keys.keep(*secret, claim.date, claim.region, claim.service, out.context.key);
  }
  out.signature = std::move(*signature);
  return std::nullopt;
}

// When the request was signed, as x-amz-date or else Date says.
std::optional<WallTime> signing_time(const RequestView& request) {
  const std::vector<std::string_view> amz_dates = values_of(request, "x-amz-date");
  const std::vector<std::string_view> dates =
      amz_dates.empty() ? values_of(request, "date") : amz_dates;
  if (dates.size() != 1) return std::nullopt;
  const std::optional<WallTime> time = parse_amz_date(dates[0]);
  return time.has_value() || !amz_dates.empty() ? time : request.date;
}

VerifyResult verify_header(const RequestView& request, std::string_view authorization, WallTime now,
                           const Verifier& verifier, const SecretLookup& secret_of) {
  Claim claim;
  Verified out;
  if (auto error = parse_header(authorization, claim)) return std::move(*error);
  const std::optional<WallTime> time = signing_time(request);
  if (!time.has_value()) {
    return AuthError{AuthFailure::kInvalidDate,
                     "AWS authentication requires a valid Date or x-amz-date header"};
  }
  out.signed_at = time;
  const std::string amz_date = format_amz_date(*time);
  const std::vector<std::string_view> payloads = values_of(request, "x-amz-content-sha256");
  if (payloads.size() > 1) return malformed("x-amz-content-sha256 is repeated.", false);
  // S3 wants the header. Clients made for all of Amazon's services leave it out and sign the SHA-256 of the body, which is
  // kEmptySha256 for a request without a body.
  const std::string_view whole = request.body_sha256.empty() ? kEmptySha256 : request.body_sha256;
  const std::string_view payload = payloads.empty() ? whole : payloads[0];
  if (auto error = read_payload(payload, out)) return std::move(*error);
  if (auto error = check_scope(claim, amz_date, verifier, false)) return std::move(*error);
  if (auto error = check_coverage(request, claim)) return std::move(*error);
  if (auto error = check_signature(request, claim, amz_date, payload, verifier, secret_of, out)) {
    if (!payloads.empty() || error->failure != AuthFailure::kSignatureMismatch) {
      return std::move(*error);
    }
    return AuthError{AuthFailure::kMissingContentSha256,
                     "Missing required header for this request: x-amz-content-sha256"};
  }
  // Last, so that only who holds the key learns about our clock; and a skewed clock is then the
  // cause.
  const Duration skew = *time > now ? *time - now : now - *time;
  if (skew > kMaxClockSkew) {
    return AuthError{AuthFailure::kTimeSkewed,
                     "The difference between the request time and the current time is too large."};
  }
  return out;
}

// The X-Amz-* parameters of a query, decoded. Owns the text that a Claim then views.
struct PresignedQuery {
  std::string algorithm, credential, date, expires, signed_headers, signature, content_sha256;
};

std::optional<AuthError> parse_presigned(const Parameters& query, PresignedQuery& out) {
  const std::pair<std::string_view, std::string*> slots[] = {
      {"X-Amz-Algorithm", &out.algorithm},
      {"X-Amz-Credential", &out.credential},
      {"X-Amz-Date", &out.date},
      {"X-Amz-Expires", &out.expires},
      {"X-Amz-SignedHeaders", &out.signed_headers},
      {"X-Amz-Signature", &out.signature},
      {"X-Amz-Content-Sha256", &out.content_sha256}};
  for (const auto& [name, value] : query) {
    for (const auto& [slot_name, slot] : slots) {
      if (name != slot_name) continue;
      if (!slot->empty()) return malformed(name + " is repeated.", true);
      *slot = value;
    }
  }
  if (out.algorithm != kAlgorithm) {
    return malformed("X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256\"", true);
  }
  if (out.credential.empty() || out.date.empty() || out.expires.empty() ||
      out.signed_headers.empty() || out.signature.empty()) {
    return malformed(
        "Query-string authentication version 4 requires the X-Amz-Algorithm, "
        "X-Amz-Credential, X-Amz-Signature, X-Amz-Date, X-Amz-SignedHeaders, and "
        "X-Amz-Expires parameters.",
        true);
  }
  return std::nullopt;
}

VerifyResult verify_presigned(const RequestView& request, const Parameters& parameters,
                              WallTime now, const Verifier& verifier,
                              const SecretLookup& secret_of) {
  PresignedQuery query;
  Claim claim;
  Verified out;
  out.presigned = true;
  if (auto error = parse_presigned(parameters, query)) return std::move(*error);
  claim.signature = query.signature;
  if (!parse_credential(query.credential, claim) ||
      !parse_signed_headers(query.signed_headers, claim)) {
    return malformed("Error parsing the X-Amz-Credential or X-Amz-SignedHeaders parameter.", true);
  }
  const std::optional<WallTime> time = parse_amz_date(query.date);
  if (!time.has_value()) {
    return wrong_date_form();
  }
  out.signed_at = time;
  uint64_t expires = 0;
  const char* const digits_end = query.expires.data() + query.expires.size();
  const auto [end, error] = std::from_chars(query.expires.data(), digits_end, expires);
  if (query.expires.starts_with('-')) return malformed("X-Amz-Expires must be non-negative", true);
  if (error == std::errc::invalid_argument || end != digits_end) {
    return malformed("X-Amz-Expires should be a number", true);
  }
  if (error != std::errc() || expires > kMaxPresignedSeconds) {
    return malformed(
        "X-Amz-Expires must be less than a week (in seconds); that is, the given X-Amz-Expires "
        "must "
        "be less than 604800 seconds",
        true);
  }
  if (expires < 1) return malformed("X-Amz-Expires must be at least one second", true);
  std::vector<std::string_view> payloads = values_of(request, "x-amz-content-sha256");
  if (!query.content_sha256.empty()) payloads.push_back(query.content_sha256);
  if (payloads.size() > 1) return malformed("X-Amz-Content-Sha256 is repeated.", true);
  // Only S3 leaves the body of a presigned request unsigned.
  const std::string_view usual =
      request.body_sha256.empty() ? kUnsignedPayloadText : request.body_sha256;
  const std::string_view payload = payloads.empty() ? usual : payloads[0];
  if (auto failed = read_payload(payload, out)) return std::move(*failed);
  if (auto failed = check_scope(claim, query.date, verifier, true)) return std::move(*failed);
  if (auto failed = check_coverage(request, claim)) return std::move(*failed);
  if (auto failed =
          check_signature(request, claim, query.date, payload, verifier, secret_of, out)) {
    return std::move(*failed);
  }
  if (*time > now + kMaxClockSkew) {
    return AuthError{AuthFailure::kTimeSkewed, "Request is not yet valid"};
  }
  if (now > *time + std::chrono::seconds(expires)) {
    return AuthError{AuthFailure::kExpired, "Request has expired"};
  }
  return out;
}

bool has_any(const Parameters& query, std::initializer_list<std::string_view> names) {
  return std::any_of(query.begin(), query.end(), [&](const auto& parameter) {
    return std::find(names.begin(), names.end(), parameter.first) != names.end();
  });
}

// Names of headers as they enter a signature: lower case, ascending, each once.
std::vector<std::string> names_of(std::span<const HeaderView> headers) {
  std::vector<std::string> names;
  for (const HeaderView& header : headers)
    names.push_back(lower(header.name));
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::string headers_text(std::span<const HeaderView> headers,
                         const std::vector<std::string>& names) {
  const std::vector<std::string_view> views(names.begin(), names.end());
  return header_forms(headers, views, 1).front();
}

}  // namespace

std::string signing_key(std::string_view secret, std::string_view date, std::string_view region,
                        std::string_view service) {
  const std::string day_key = hmac("AWS4" + std::string(secret), date);
  return hmac(hmac(hmac(day_key, region), service), kTerminator);
}

std::optional<std::string> SigningKeys::find(std::string_view secret, std::string_view date,
                                             std::string_view region, std::string_view service) {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return entry.date == date && entry.region == region && entry.service == service &&
           constant_time_equal(entry.secret, secret);
  });
  if (found == entries_.end()) return std::nullopt;
  std::rotate(entries_.begin(), found, found + 1);
  return entries_.front().key;
}

void SigningKeys::keep(std::string_view secret, std::string_view date, std::string_view region,
                       std::string_view service, std::string_view key) {
  if (entries_.size() == kMost) entries_.pop_back();
  entries_.insert(entries_.begin(), {std::string(secret), std::string(date), std::string(region),
                                     std::string(service), std::string(key)});
}

VerifyResult Verifier::verify(const RequestView& request, WallTime now,
                              const SecretLookup& secret_of) const {
  const std::vector<std::string_view> authorization = values_of(request, "authorization");
  // A query that cannot be read has no signature either; who signed it by header is told what is wrong with it later.
  const Parameters query = parse_query(cut(request.target, '?').second).value_or(Parameters());
  const bool version_4 = has_any(query, {"X-Amz-Algorithm", "X-Amz-Signature"});
  if (version_4 || has_any(query, {"AWSAccessKeyId", "Signature"})) {
    if (!authorization.empty()) {
      return AuthError{
          AuthFailure::kTwoMechanisms,
          "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature "
          "query string parameter or the Authorization header should be specified"};
    }
    if (version_4) return verify_presigned(request, query, now, *this, secret_of);
    if (presigned_v2) return verify_presigned_v2(request, query, now, secret_of);
    return AuthError{AuthFailure::kUnsupported,
                     "URLs presigned with Signature Version 2 are turned off here. Please use "
                     "AWS4-HMAC-SHA256."};
  }
  if (authorization.empty()) return AuthError{AuthFailure::kMissing, "Access Denied"};
  if (authorization.size() > 1) return malformed("the header is repeated.", false);
  if (header_v2 != HeaderV2::kUnsupported && is_header_v2(authorization[0])) {
    if (header_v2 == HeaderV2::kTurnedOff) return header_v2_is_off(request);
    return verify_header_v2(request, query, authorization[0], now, secret_of);
  }
  return verify_header(request, authorization[0], now, *this, secret_of);
}

VerifyResult Verifier::verify_policy(const SignedPolicy& form,
                                     const SecretLookup& secret_of) const {
  if (!form.access_key.empty()) {
    return presigned_v2 ? verify_policy_v2(form, secret_of) : VerifyResult(other_mechanism());
  }
  if (form.algorithm != kAlgorithm) return other_mechanism();
  Claim claim;
  if (!parse_credential(form.credential, claim)) {
    return malformed("Error parsing the X-Amz-Credential parameter.", true);
  }
  if (!parse_amz_date(form.date).has_value()) return wrong_date_form();
  if (auto failed = check_scope(claim, form.date, *this, true)) return std::move(*failed);
  const std::optional<std::string> secret = secret_of(claim.access_key);
  if (!secret.has_value()) return unknown_access_key();
  const std::string key = signing_key(*secret, claim.date, claim.region, claim.service);
  Verified out;
  out.access_key = claim.access_key;
  out.signed_at = parse_amz_date(form.date);
  out.signature = hex(hmac_sha256(key, form.policy));
  if (!constant_time_equal(out.signature, form.signature)) return signature_mismatch();
  return out;
}

Signed sign(const RequestView& request, const Credentials& credentials, std::string_view region,
            WallTime now, std::string_view payload) {
  Signed out;
  out.amz_date = format_amz_date(now);
  out.content_sha256 = payload;
  std::vector<HeaderView> headers(request.headers.begin(), request.headers.end());
  headers.push_back({"x-amz-date", out.amz_date});
  headers.push_back({"x-amz-content-sha256", out.content_sha256});
  const std::vector<std::string> names = names_of(headers);
  const std::string signed_headers = join(names, ";");
  const std::string date = out.amz_date.substr(0, 8);
  out.context = {signing_key(credentials.secret_key, date, region, kService), out.amz_date,
                 date + "/" + std::string(region) + "/s3/aws4_request"};
  const auto [path, query] = cut(request.target, '?');
  const std::string canonical = canonical_request(
      {request.method, path_forms(path, 1).front(), query_forms(query, {}, 1).front(),
       headers_text(headers, names), signed_headers, out.content_sha256});
  out.signature =
      hex(hmac_sha256(out.context.key, string_to_sign(out.amz_date, out.context.scope, canonical)));
  out.authorization = std::string(kAlgorithm) + " Credential=" + credentials.access_key + "/" +
                      out.context.scope + ", SignedHeaders=" + signed_headers +
                      ", Signature=" + out.signature;
  return out;
}

std::string presign(const RequestView& request, const Credentials& credentials,
                    std::string_view region, WallTime now, uint64_t expires_seconds) {
  const std::string amz_date = format_amz_date(now);
  const std::string date = amz_date.substr(0, 8);
  const std::vector<std::string> names = names_of(request.headers);
  std::string target(request.target);
  target.push_back(target.find('?') == std::string::npos ? '?' : '&');
  target += "X-Amz-Algorithm=" + std::string(kAlgorithm) +
            "&X-Amz-Credential=" + credentials.access_key + "%2F" + date + "%2F" +
            std::string(region) + "%2Fs3%2Faws4_request&X-Amz-Date=" + amz_date +
            "&X-Amz-Expires=" + std::to_string(expires_seconds) +
            "&X-Amz-SignedHeaders=" + join(names, "%3B");
  const auto [path, query] = cut(target, '?');
  const std::string canonical = canonical_request(
      {request.method, path_forms(path, 1).front(), query_forms(query, {}, 1).front(),
       headers_text(request.headers, names), join(names, ";"), kUnsignedPayloadText});
  const std::string scope = date + "/" + std::string(region) + "/s3/aws4_request";
  const std::string key = signing_key(credentials.secret_key, date, region, kService);
  return target +
         "&X-Amz-Signature=" + hex(hmac_sha256(key, string_to_sign(amz_date, scope, canonical)));
}

ChunkChain::ChunkChain(SigningContext context, std::string seed_signature)
    : context_(std::move(context)), previous_(std::move(seed_signature)) {}

std::string ChunkChain::advance(std::string string_to_sign) {
  previous_ = hex(hmac_sha256(context_.key, string_to_sign));
  return previous_;
}

std::string ChunkChain::next(std::string_view data_sha256_hex) {
  std::string text = "AWS4-HMAC-SHA256-PAYLOAD\n";
  text.append(context_.amz_date).append("\n").append(context_.scope).append("\n");
  text.append(previous_).append("\n").append(kEmptySha256).append("\n").append(data_sha256_hex);
  return advance(std::move(text));
}

std::string ChunkChain::trailer(std::string_view canonical) {
  std::string text = "AWS4-HMAC-SHA256-TRAILER\n";
  text.append(context_.amz_date).append("\n").append(context_.scope).append("\n");
  text.append(previous_).append("\n").append(hex(sha256(canonical)));
  return advance(std::move(text));
}

}  // namespace drumlin::auth
