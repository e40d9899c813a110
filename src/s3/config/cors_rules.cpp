#include "s3/config/cors_rules.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "auth/canonical.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxCorsRules = 100;
constexpr size_t kMaxInCorsId = 255;
constexpr std::array<std::string_view, 5> kCorsMethods = {"GET", "PUT", "HEAD", "POST", "DELETE"};

Error invalid_rule(std::string message) {
  return {ErrorCode::kInvalidRequest, std::move(message)};
}

std::string named_value(std::string_view name, std::string_view value) {
  return std::string(name).append(" \"").append(value).append("\"");
}

Check check_wildcard(std::string_view name, std::string_view value) {
  if (std::count(value.begin(), value.end(), '*') <= 1) return good();
  return invalid_rule(named_value(name, value) + " can not have more than one wildcard.");
}

// A value that is invalid in a header would corrupt every response.
Check check_text(std::string_view name, std::string_view value) {
  const bool plain = std::all_of(value.begin(), value.end(), [](char c) {
    return static_cast<unsigned char>(c) > ' ' && c != '\x7f' && c != ',';
  });
  if (plain && !value.empty()) return good();
  return invalid_rule(named_value(name, value) + " contains invalid character.");
}

Check read_rule_element(const XmlElement& element, CorsRule& rule) {
  const std::string_view text = trim(element.text, kXmlSpace);
  const bool optional = element.name == "AllowedHeader" || element.name == "ExposeHeader";
  if (optional && text.empty()) return good();
  if (element.name == "ID") {
    const auto characters =
        std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; });
    if (!rule.id.empty() || !valid_utf8(text)) return ErrorCode::kMalformedXml;
    if (static_cast<size_t>(characters) > kMaxInCorsId) {
      return invalid_rule("The ID of a CORS rule can not be longer than 255 characters.");
    }
    rule.id = text;
  } else if (element.name == "AllowedHeader") {
    DRUMLIN_S3_TRY(check_text(element.name, text));
    DRUMLIN_S3_TRY(check_wildcard(element.name, text));
    rule.headers.emplace_back(text);
  } else if (element.name == "AllowedMethod") {
    if (!is_cors_method(text)) {
      return invalid_rule("Found unsupported HTTP method in CORS config. Unsupported method is " +
                          std::string(text));
    }
    rule.methods.emplace_back(text);
  } else if (element.name == "AllowedOrigin") {
    DRUMLIN_S3_TRY(check_text(element.name, text));
    DRUMLIN_S3_TRY(check_wildcard(element.name, text));
    rule.origins.emplace_back(text);
  } else if (element.name == "ExposeHeader") {
    DRUMLIN_S3_TRY(check_text(element.name, text));
    if (text.find('*') != std::string_view::npos) {
      return invalid_rule(named_value(element.name, text) +
                          " contains wildcard. We currently do not support wildcard for "
                          "ExposeHeader.");
    }
    rule.exposed.emplace_back(text);
  } else if (element.name == "MaxAgeSeconds") {
    int32_t seconds = 0;
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), seconds);
    const bool whole = parsed.ec == std::errc() && parsed.ptr == text.data() + text.size();
    if (!whole || seconds < 0 || rule.max_age) return ErrorCode::kMalformedXml;
    rule.max_age = static_cast<uint32_t>(seconds);
  } else {
    return ErrorCode::kMalformedXml;
  }
  return good();
}

// `pattern` may hold one "*", which stands for any text.
bool fits_pattern(std::string_view pattern, std::string_view text) {
  const size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  const std::string_view before = pattern.substr(0, star);
  const std::string_view behind = pattern.substr(star + 1);
  return text.size() >= before.size() + behind.size() && text.starts_with(before) &&
         text.ends_with(behind);
}

// The origin that a rule names for this one: "*" for a rule that is open to all.
std::optional<std::string_view> allowed_origin(const CorsRule& rule, std::string_view origin) {
  const auto found =
      std::find_if(rule.origins.begin(), rule.origins.end(),
                   [&](const std::string& each) { return fits_pattern(each, origin); });
  if (found == rule.origins.end()) return std::nullopt;
  return *found == "*" ? std::string_view("*") : origin;
}

bool allows_header(const CorsRule& rule, std::string_view lower_name) {
  return std::any_of(rule.headers.begin(), rule.headers.end(), [&](const std::string& each) {
    return fits_pattern(lower(each), lower_name);
  });
}

http::Headers headers_of(const CorsRule& rule, std::string_view origin,
                         const std::vector<std::string>& requested) {
  http::Headers out;
  out.append("Access-Control-Allow-Origin", origin);
  // Browsers refuse it together with "*".
  if (origin != "*") out.append("Access-Control-Allow-Credentials", "true");
  out.append("Access-Control-Allow-Methods", join(rule.methods));
  if (!requested.empty()) out.append("Access-Control-Allow-Headers", join(requested));
  if (!rule.exposed.empty()) out.append("Access-Control-Expose-Headers", join(rule.exposed));
  if (rule.max_age) out.append("Access-Control-Max-Age", std::to_string(*rule.max_age));
  add_cors_vary(out);
  return out;
}

std::optional<http::Headers> first_match(const std::vector<CorsRule>& rules,
                                         std::string_view origin, std::string_view method,
                                         const std::vector<std::string>& requested) {
  for (const CorsRule& rule : rules) {
    const auto allowed = allowed_origin(rule, origin);
    if (!allowed) continue;
    if (!contains(rule.methods, method)) continue;
    const bool all = std::all_of(requested.begin(), requested.end(), [&](const std::string& name) {
      return allows_header(rule, name);
    });
    if (all) return headers_of(rule, *allowed, requested);
  }
  return std::nullopt;
}

}  // namespace

bool is_cors_method(std::string_view method) {
  return contains(kCorsMethods, method);
}

void add_cors_vary(http::Headers& headers) {
  headers.append("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
}

CorsRules CorsRules::open_to(const std::vector<std::string>& origins) {
  CorsRule rule;
  rule.headers = {"*"};
  rule.methods.assign(kCorsMethods.begin(), kCorsMethods.end());
  // Browsers ignore "*" in a request with credentials, so the usual headers are named too.
  rule.exposed = {"Accept-Ranges",
                  "Content-Disposition",
                  "Content-Encoding",
                  "Content-Range",
                  "Date",
                  "ETag",
                  "Location",
                  "x-amz-request-id",
                  "x-amz-version-id",
                  "*"};
  for (const std::string& origin : origins) {
    // For the same reason the answer names the origin.
    if (origin == "*") rule.origins.emplace_back("http*");
    rule.origins.push_back(origin);
  }
  CorsRules out;
  if (!origins.empty()) out.rules_.push_back(std::move(rule));
  return out;
}

Outcome<CorsRules> CorsRules::parse(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "CORSConfiguration"));
  if (root.children.empty()) return ErrorCode::kMalformedXml;
  if (root.children.size() > kMaxCorsRules) {
    return invalid_rule("The number of CORS rules should not exceed allowed limit of 100 rules.");
  }
  CorsRules out;
  for (const XmlElement& element : root.children) {
    CorsRule& rule = out.rules_.emplace_back();
    for (const XmlElement& part : element.children)
      DRUMLIN_S3_TRY(read_rule_element(part, rule));
    if (rule.methods.empty() || rule.origins.empty()) return ErrorCode::kMalformedXml;
  }
  return out;
}

std::string CorsRules::to_document() const {
  XmlDocument document("CORSConfiguration", kNamespace);
  for (const CorsRule& rule : rules_) {
    const XmlNode node = document.root().child("CORSRule");
    if (!rule.id.empty()) node.text("ID", rule.id);
    for (const std::string& header : rule.headers)
      node.text("AllowedHeader", header);
    for (const std::string& method : rule.methods)
      node.text("AllowedMethod", method);
    for (const std::string& origin : rule.origins)
      node.text("AllowedOrigin", origin);
    for (const std::string& header : rule.exposed)
      node.text("ExposeHeader", header);
    if (rule.max_age) node.number("MaxAgeSeconds", *rule.max_age);
  }
  return document.to_string();
}

std::optional<http::Headers> CorsRules::allow(std::string_view origin,
                                              std::string_view method) const {
  return first_match(rules_, origin, method, {});
}

std::optional<http::Headers> CorsRules::allow_preflight(std::string_view origin,
                                                        std::string_view method,
                                                        std::string_view headers) const {
  std::vector<std::string> requested;
  for (const std::string_view name : split(headers, ',')) {
    if (const std::string_view trimmed = trim(name); !trimmed.empty()) {
      requested.push_back(lower(trimmed));
    }
  }
  return first_match(rules_, origin, method, requested);
}

}  // namespace drumlin::s3
