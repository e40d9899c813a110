#include "oidc/jwt.h"

#include <cjose/jwk.h>
#include <cjose/jws.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <memory>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"

namespace drumlin::oidc {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 9> kAlgorithms = {
    "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"};
constexpr size_t kMinRsaBits = 2048;  // RFC 7518, section 3.3
constexpr size_t kMaxKeys = 100;

Status bad_token(std::string_view why) {
  return {Code::kInvalidArgument, "the token " + std::string(why)};
}

Status of_wrong_type(std::string_view claim) {
  return bad_token("has a claim \"" + std::string(claim) +
                   "\" that is no text and no list of texts: have the provider send one, or "
                   "configure another claim");
}

Result<json::object> decode_part(std::string_view part) {
  std::string text;
  if (!base64url_decode(part, text)) return Status(Code::kInvalidArgument);
  return parse_object(text);
}

// Null: it is absent. `blocked` is set if a value on the way to it is no object.
const json::value* find_claim(const json::object& claims, std::string_view name,
                              bool* blocked = nullptr) {
  if (const json::value* const whole = claims.if_contains(name))
    return whole->is_null() ? nullptr : whole;
  // The name of a member may contain dots itself, as "kubernetes.io" does.
  for (size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    const json::value* const outer = claims.if_contains(name.substr(0, dot));
    if (outer == nullptr || outer->is_null()) continue;
    if (!outer->is_object()) {
      if (blocked != nullptr) *blocked = true;
    } else if (const auto* inner = find_claim(outer->get_object(), name.substr(dot + 1), blocked)) {
      return inner;
    }
  }
  return nullptr;
}

// Whether the token says that the claim is to be fetched elsewhere: by "_claim_names" (OpenID
// Connect Core, 5.6.2), or by Microsoft Entra's "hasgroups".
bool is_left_out(const json::object& claims, std::string_view name) {
  const json::value* const has_groups = find_claim(claims, "hasgroups");
  if (name == "groups" && has_groups != nullptr && *has_groups != json::value(false)) return true;
  const json::value* const names = find_claim(claims, "_claim_names");
  if (names == nullptr) return false;
  if (!names->is_object()) return true;
  return std::ranges::any_of(names->get_object(), [&](const json::key_value_pair& each) {
    return name == each.key() || name.starts_with(std::string(each.key()) + ".");
  });
}

// A fraction, or an integer beyond 64 bits, has lost its spelling.
bool has_exact_text(const json::value& value) {
  return value.is_string() || value.is_int64() || value.is_uint64() || value.is_bool();
}

// Nothing if the claim is no number. Times beyond the range of WallTime become its ends.
std::optional<WallTime> time_of(const json::value& claim) {
  constexpr double kLastSecond = 9e9;
  if (!claim.is_number()) return std::nullopt;
  const double seconds = std::clamp(claim.to_number<double>(), 0.0, kLastSecond);
  return WallTime(std::chrono::seconds(static_cast<int64_t>(seconds)));
}

// Whether the key is strong enough, and its size is that of the token's algorithm and signature.
bool fits(const cjose_jwk_t& key, const Token& token) {
  cjose_err error{};
  const size_t bits = cjose_jwk_get_keysize(&key, &error);
  const size_t bytes = (bits + 7) / 8;
  if (cjose_jwk_get_kty(&key, &error) == CJOSE_JWK_KTY_RSA)
    return bits >= kMinRsaBits && token.signature_bytes == bytes;
  // RFC 7518, section 3.4: each algorithm has its own curve, and that of ES512 has 521 bits.
  return token.algorithm == "ES" + std::to_string(std::min<size_t>(bits, 512)) &&
         token.signature_bytes == 2 * bytes;
}

bool signature_holds(const Token& token, const std::string& key_json) {
  cjose_err error{};
  const std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)> key(
      cjose_jwk_import(key_json.data(), key_json.size(), &error), cjose_jwk_release);
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> signature(
      cjose_jws_import(token.text.data(), token.text.size(), &error), cjose_jws_release);
  const bool holds = key != nullptr && signature != nullptr && fits(*key, token) &&
                     cjose_jws_verify(signature.get(), key.get(), &error);
  ERR_clear_error();  // TLS streams of this thread read the same queue
  return holds;
}

}  // namespace

std::string_view full_issuer(std::string_view issuer) {
  return issuer == "accounts.google.com" ? "https://accounts.google.com" : issuer;
}

std::string_view shortened(std::string_view text) {
  constexpr size_t kMaxQuotedBytes = 200;
  return text.substr(0, kMaxQuotedBytes);
}

std::string_view text_in(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(name);
  return found != nullptr && found->is_string() ? found->get_string() : std::string_view();
}

Result<json::object> parse_object(std::string_view text) {
  json::error_code error;
  json::value value = json::parse(text, error);
  if (!value.is_object()) return Status(Code::kInvalidArgument, "it is no JSON object");
  return std::move(value.get_object());
}

Result<Token> Token::parse(std::string_view text) {
  if (text.size() > kMaxTokenBytes) return bad_token("has more than 20000 bytes");
  const std::vector<std::string_view> parts = split(text, '.');
  if (parts.size() != 3) return bad_token("is no signed JWT, which has three parts");
  const auto header = decode_part(parts[0]);
  auto claims = decode_part(parts[1]);
  std::string signature;
  if (!header.ok() || !claims.ok() || !base64url_decode(parts[2], signature))
    return bad_token("is no JWT: a part is not base64url, or not JSON");
  const std::string_view algorithm = text_in(*header, "alg");
  if (!contains(kAlgorithms, algorithm) || signature.empty())
    return bad_token("must be signed with RS, PS or ES and 256, 384 or 512");
  if (header->contains("crit")) return bad_token("needs an extension: its header has \"crit\"");
  return Token{std::string(text), std::string(algorithm), std::string(text_in(*header, "kid")),
               std::move(*claims), signature.size()};
}

std::string_view Token::issuer() const {
  return full_issuer(text_of("iss"));
}

std::string_view Token::text_of(std::string_view claim) const {
  const json::value* const found = find_claim(claims, claim);
  return found != nullptr && found->is_string() ? found->get_string() : std::string_view();
}

std::vector<std::string> Token::values_of(std::string_view claim) const {
  std::vector<std::string> out;
  const auto add = [&out](const json::value& value) {
    if (value.is_string()) out.emplace_back(value.get_string());
    if (value.is_number() || value.is_bool()) out.push_back(json::serialize(value));
  };
  const json::value* const found = find_claim(claims, claim);
  if (found != nullptr && found->is_array()) {
    for (const json::value& each : found->get_array())
      add(each);
  } else if (found != nullptr) {
    add(*found);
  }
  return out;
}

bool Token::has(std::string_view claim) const {
  return find_claim(claims, claim) != nullptr;
}

Status Token::check_complete(std::string_view claim) const {
  const std::string quoted = "\"" + std::string(claim) + "\"";
  if (is_left_out(claims, claim)) {
    return bad_token("has \"_claim_names\" or \"hasgroups\" in place of the claim " + quoted +
                     ", as happens with too many groups: have the provider send only those that "
                     "are assigned to this application");
  }
  bool blocked = false;
  const json::value* const found = find_claim(claims, claim, &blocked);
  const bool readable = found == nullptr ? !blocked
                        : found->is_array()
                            ? std::ranges::all_of(found->get_array(), has_exact_text)
                            : has_exact_text(*found);
  return readable ? Status() : of_wrong_type(claim);
}

Status Token::check_names(std::string_view claim) const {
  const json::value* const found = find_claim(claims, claim);
  return found != nullptr && found->is_bool() ? of_wrong_type(claim) : check_complete(claim);
}

Result<WallTime> Token::check_time(WallTime now) const {
  const json::value* const claim = claims.if_contains("exp");
  const auto expires = claim != nullptr ? time_of(*claim) : std::nullopt;
  if (!expires) return bad_token("has no time of expiry");
  if (*expires + kClockLeeway <= now)
    return Status(Code::kFailedPrecondition, "the token expired at " + rfc3339(*expires));
  for (const std::string_view name : {"nbf", "iat"}) {
    const json::value* const start = claims.if_contains(name);
    if (start != nullptr && time_of(*start).value_or(WallTime::max()) > now + kClockLeeway)
      return bad_token("is not valid yet: compare the clocks of the provider and of the cluster");
  }
  return *expires + kClockLeeway;
}

Result<KeySet> KeySet::parse(std::string_view text) {
  DRUMLIN_ASSIGN(const json::object set, parse_object(text));
  const json::value* const keys = set.if_contains("keys");
  if (keys == nullptr || !keys->is_array() || keys->get_array().size() > kMaxKeys)
    return Status(Code::kInvalidArgument, "it has no list of at most 100 \"keys\"");
  KeySet out;
  for (const json::value& each : keys->get_array()) {
    if (!each.is_object()) continue;
    const json::object& key = each.get_object();
    const std::string_view type = text_in(key, "kty");
    if ((type != "RSA" && type != "EC") || text_in(key, "use") == "enc") continue;
    // cjose gets only the public numbers, and all of them.
    json::object numbers{{"kty", type}};
    if (type == "EC") numbers["crv"] = text_in(key, "crv");
    bool complete = true;
    for (const char* const name : type == "RSA" ? std::array{"n", "e"} : std::array{"x", "y"}) {
      // Some providers add padding. cjose aborts on padding in the wrong place.
      const std::string_view number = trim(text_in(key, name), "=");
      std::string bytes;
      complete = complete && base64url_decode(number, bytes) && !bytes.empty();
      numbers[name] = number;
    }
    if (!complete) continue;
    out.keys_.push_back({std::string(text_in(key, "kid")), std::string(type),
                         std::string(text_in(key, "alg")), json::serialize(numbers)});
  }
  return out;
}

bool KeySet::verifies(const Token& token) const {
  const std::string_view type = token.algorithm.starts_with("ES") ? "EC" : "RSA";
  return std::ranges::any_of(keys_, [&](const Key& key) {
    return key.type == type && (token.key_id.empty() || key.id == token.key_id) &&
           (key.algorithm.empty() || key.algorithm == token.algorithm) &&
           signature_holds(token, key.json);
  });
}

}  // namespace drumlin::oidc
