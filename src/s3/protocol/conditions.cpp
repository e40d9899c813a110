#include "s3/protocol/conditions.h"

#include <array>
#include <charconv>
#include <utility>

#include "auth/canonical.h"
#include "base/text/text.h"
#include "http/date.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

Outcome<std::optional<WallTime>> modified_time(std::string_view name,
                                               std::optional<std::string_view> text) {
  if (!text.has_value()) return std::optional<WallTime>();
  const auto time = http::parse_date(*text);
  if (!time.has_value()) {
    return invalid_argument("The value of " + std::string(name) + " is not a date.", name, *text);
  }
  return time;
}

Outcome<std::optional<uint64_t>> whole_number(std::string_view name,
                                              std::optional<std::string_view> text) {
  if (!text.has_value()) return std::optional<uint64_t>();
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (text->empty() || error != std::errc() || end != text->data() + text->size()) {
    return invalid_argument("The value of " + std::string(name) + " is not a number.", name, *text);
  }
  return std::optional<uint64_t>(value);
}

void match(std::vector<std::string> tags, shard::Precondition& when) {
  for (std::string& tag : tags) {
    if (tag == "*") {
      when.present = true;
    } else {
      when.etags.push_back(std::move(tag));
    }
  }
  if (when.present) when.etags.clear();  // any tag will do
}

}  // namespace

Outcome<shard::Precondition> put_condition(const http::Headers& headers) {
  shard::Precondition when;
  if (headers.has("If-None-Match")) {
    // Both together would have two answers to one question.
    if (headers.has("If-Match")) return header_not_implemented("If-None-Match");
    when.other_than = http::entity_tags(headers, "If-None-Match");
    when.absent = std::erase(when.other_than, "*") > 0;
    if (when.absent) when.other_than.clear();
  } else if (headers.has("If-Match")) {
    match(http::entity_tags(headers, "If-Match"), when);
  }
  return when;
}

Outcome<shard::Precondition> delete_condition(const http::Headers& headers) {
  shard::Precondition when;
  if (headers.has("If-Match")) match(http::entity_tags(headers, "If-Match"), when);
  DRUMLIN_S3_ASSIGN(when.size, whole_number(kIfMatchSize, headers.find(kIfMatchSize)));
  DRUMLIN_S3_ASSIGN(when.modified, modified_time(kIfMatchTime, headers.find(kIfMatchTime)));
  return when;
}

Outcome<shard::Precondition> delete_condition(std::optional<std::string_view> etag,
                                              std::optional<std::string_view> size,
                                              std::optional<std::string_view> modified) {
  shard::Precondition when;
  if (etag.has_value()) match({http::unquoted(trim(*etag))}, when);
  DRUMLIN_S3_ASSIGN(when.size, whole_number("Size", size));
  DRUMLIN_S3_ASSIGN(when.modified, modified_time("LastModifiedTime", modified));
  return when;
}

shard::RequestDigest request_digest(const Request& request, std::string_view key,
                                    const shard::Precondition& when, std::string_view content) {
  const http::Headers& headers = request.head.headers;
  std::string_view id = headers.get(kRequestIdHeader);
  if (id.empty() && when.any()) id = headers.get("amz-sdk-invocation-id");
  if (id.empty()) return {};
  return request_digest_under(id, request, key, when, content);
}

shard::RequestDigest request_digest_under(std::string_view id, const Request& request,
                                          std::string_view key, const shard::Precondition& when,
                                          std::string_view content) {
  return store::digest_of(
      {request.auth.access_key, id, request.head.method, request.target.bucket, key, content},
      when);
}

Check check_conditions(const http::Headers& headers, std::string_view prefix,
                       const shard::ObjectRecord& source) {
  static constexpr std::array<std::string_view, 4> kConditions = {
      "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"};
  http::Headers as_get;
  for (std::string_view name : kConditions) {
    const auto value = headers.find(std::string(prefix) + "-" + std::string(name));
    if (value.has_value()) as_get.append(name, *value);
  }
  if (evaluate(as_get, source.attributes.etag, source.modified) == Condition::kHolds) return good();
  return Error(ErrorCode::kPreconditionFailed).with("Condition", std::string(prefix));
}

Check check_dates(const http::Headers& headers, const shard::ObjectRecord& object) {
  http::Headers dates;
  for (std::string_view name : {"If-Modified-Since", "If-Unmodified-Since"}) {
    if (const auto value = headers.find(name)) dates.append(name, *value);
  }
  if (evaluate(dates, object.attributes.etag, object.modified) == Condition::kHolds) return good();
  return ErrorCode::kPreconditionFailed;
}

Error refused(const store::Written& written, std::string_view key, std::string_view condition) {
  Error error =
      written.outcome == store::Written::Outcome::kNothingToMatch
          ? Error(ErrorCode::kNoSuchKey).with("Key", std::string(key))
          : Error(ErrorCode::kPreconditionFailed).with("Condition", std::string(condition));
  error.headers.append(kVersionHeader, std::to_string(written.version));
  return error;
}

Error refused_delete(const store::Written& written, std::string_view key,
                     std::string_view version_id, const shard::Precondition& when) {
  Error error = refused(written, key, condition_name(when));
  if (error.code != ErrorCode::kNoSuchKey || version_id.empty()) return error;
  error.code = ErrorCode::kNoSuchVersion;
  return std::move(error).with("VersionId", std::string(version_id));
}

std::string_view condition_name(const shard::Precondition& when) {
  if (when.absent || !when.other_than.empty()) return "If-None-Match";
  if (when.present || !when.etags.empty()) return "If-Match";
  return when.size ? kIfMatchSize : kIfMatchTime;
}

std::string_view condition_name(const store::WriteTerms& terms) {
  return terms.source.any() && !terms.when.any() ? kSourceIdHeader : condition_name(terms.when);
}

}  // namespace drumlin::s3
