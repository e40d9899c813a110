#include "s3/protocol/uri.h"
#include "base/text/ascii.h"

#include <algorithm>
#include <array>

namespace drumlin::s3 {
namespace {

bool is_lower(char c) {
  return c >= 'a' && c <= 'z';
}

// Four numbers with dots between: "192.168.5.4".
bool looks_like_ipv4(std::string_view name) {
  int groups = 1;
  for (char c : name) {
    if (c == '.') {
      ++groups;
    } else if (!is_digit(c)) {
      return false;
    }
  }
  return groups == 4;
}

// Both as decoded, if they could be.
Check set_names(std::optional<std::string> bucket, std::optional<std::string> key, Target& target) {
  if (!bucket.has_value() || !key.has_value()) return ErrorCode::kInvalidUri;
  if (bucket->empty() && !key->empty()) return ErrorCode::kInvalidBucketName;
  if (!bucket->empty() && !valid_bucket_name(*bucket)) {
    return Error(ErrorCode::kInvalidBucketName).with("BucketName", *bucket);
  }
  if (!valid_utf8(*key) || key->find('\0') != std::string::npos) return ErrorCode::kInvalidUri;
  if (key->size() > kMaxKeyBytes) {
    return Error(ErrorCode::kKeyTooLong)
        .with("Size", std::to_string(key->size()))
        .with("MaxSizeAllowed", std::to_string(kMaxKeyBytes));
  }
  target.bucket = std::move(*bucket);
  target.key = std::move(*key);
  return good();
}

}  // namespace

Query::Query(Parameters items) : items_(std::move(items)) {
  std::sort(items_.begin(), items_.end());
}

std::optional<std::string_view> Query::find(std::string_view name) const {
  for (const auto& [key, value] : items_) {
    if (key == name) return value;
  }
  return std::nullopt;
}

std::string_view Query::get(std::string_view name) const {
  return find(name).value_or(std::string_view());
}

bool valid_bucket_name(std::string_view name) {
  static constexpr std::array<std::string_view, 3> kPrefixes = {"xn--", "sthree-", "amzn-s3-demo-"};
  static constexpr std::array<std::string_view, 5> kSuffixes = {"-s3alias", "--ol-s3", ".mrap",
                                                                "--x-s3", "--table-s3"};
  if (name.size() < 3 || name.size() > 63 || looks_like_ipv4(name)) return false;
  const auto letter_or_digit = [](char c) { return is_lower(c) || is_digit(c); };
  if (!letter_or_digit(name.front()) || !letter_or_digit(name.back())) return false;
  for (size_t i = 0; i < name.size(); ++i) {
    if (!letter_or_digit(name[i]) && name[i] != '-' && name[i] != '.') return false;
    if (i > 0 && name[i] == '.' && name[i - 1] == '.') return false;
  }
  return std::none_of(kPrefixes.begin(), kPrefixes.end(),
                      [&](std::string_view p) { return name.starts_with(p); }) &&
         std::none_of(kSuffixes.begin(), kSuffixes.end(),
                      [&](std::string_view s) { return name.ends_with(s); });
}

Outcome<Target> parse_target(std::string_view raw) {
  if (raw.empty() || raw.front() != '/') return ErrorCode::kInvalidUri;
  const auto [path, query] = cut(raw.substr(1), '?');
  auto parameters = parse_query(query);
  if (!parameters.has_value()) return ErrorCode::kInvalidUri;
  Target target;
  target.query = Query(std::move(*parameters));
  const auto [bucket, key] = cut(path, '/');
  DRUMLIN_S3_TRY(set_names(percent_decode(bucket, false), percent_decode(key, false), target));
  return target;
}

Outcome<Target> parse_copy_source(std::string_view raw) {
  const auto wrong = [&](const char* what) {
    return invalid_argument(what, "x-amz-copy-source", raw);
  };
  const auto [path, query] = cut(raw, '?');
  const auto decoded = percent_decode(path, true);
  auto parameters = parse_query(query);
  if (!decoded.has_value() || !parameters.has_value()) {
    return wrong("Invalid copy source encoding.");
  }
  Target target;
  target.query = Query(std::move(*parameters));
  std::string_view named = *decoded;
  while (named.starts_with('/'))
    named.remove_prefix(1);
  const auto [bucket, key] = cut(named, '/');
  const Check named_well = set_names(std::string(bucket), std::string(key), target);
  if (named_well.ok() && !target.key.empty()) return target;
  if (named_well.ok()) {
    return wrong("Copy Source must mention the source bucket and key: sourcebucket/sourcekey");
  }
  switch (named_well.error().code) {
    case ErrorCode::kInvalidBucketName:
      return wrong("Invalid copy source bucket name");
    case ErrorCode::kInvalidUri:
      return wrong("Invalid copy source object key");
    default:
      return named_well.error();
  }
}

}  // namespace drumlin::s3
