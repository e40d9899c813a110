#include "s3/protocol/version_id.h"

#include "base/text/source_id.h"
#include "base/text/utc.h"
#include "s3/protocol/operations.h"

namespace drumlin::s3 {
namespace {

constexpr uint64_t kNoVersion = UINT64_MAX;
constexpr Duration kMaxSourceSkew = 15min;  // as for signatures

}  // namespace

bool is_version_id(std::string_view text) {
  return parse_version(text).has_value() || is_source_id(text);
}

// A version keeps its own id for life, so the request may use it after this lookup.
Outcome<uint64_t> find_version(store::Store& store, Instant deadline, const std::string& bucket,
                               const std::string& key, std::string_view text) {
  if (const auto id = parse_version(text)) return *id;
  const auto found =
      store.ask(store::FindSourceId{bucket, key, std::string(text)}, store::for_front(deadline));
  if (found.is(Code::kNotFound)) return kNoVersion;  // the request itself reports the bucket
  if (!found.ok()) return bucket_error(found.status(), bucket);
  return found->named ? found->named->id : kNoVersion;
}

Outcome<std::optional<uint64_t>> version_asked(const Context& context, const Target& target) {
  const auto text = target.query.find("versionId");
  if (!text.has_value()) return std::optional<uint64_t>();
  if (!is_version_id(*text))
    return invalid_argument("Invalid version id specified", "versionId", *text);
  DRUMLIN_S3_ASSIGN(const uint64_t id, find_version(context.store, context.deadline(),
                                                    target.bucket, target.key, *text));
  return std::optional(id);
}

Outcome<shard::SourceVersion> source_version_of(const Context& context, const Request& request) {
  const http::Headers& headers = request.head.headers;
  shard::SourceVersion out;
  if (const auto text = headers.find(kSourceDateHeader)) {
    out.modified = parse_rfc3339(*text);
    if (!out.modified || *out.modified < WallTime() ||
        *out.modified > context.runtime.clock().wall() + kMaxSourceSkew) {
      return invalid_argument("It must be a time between 1970 and now, as in 2024-05-01T12:00:00Z.",
                              kSourceDateHeader, *text);
    }
  }
  if (const auto text = headers.find(kSourceIdHeader)) {
    out.null = *text == version_text(0);
    if (!out.null && !is_source_id(*text)) {
      return invalid_argument("It must be null, a UUID, or 32 letters, digits and ._-",
                              kSourceIdHeader, *text);
    }
    if (!out.null) out.id = *text;
  }
  if (out.any() && (request.form != nullptr || request.target.query.has("versionId"))) {
    return Error(ErrorCode::kInvalidRequest,
                 "Forms and deletes of a version take no date or version id of a source.");
  }
  return out;
}

std::string source_version_text(const http::Headers& headers) {
  return std::string(headers.get(kSourceDateHeader)).append(headers.get(kSourceIdHeader));
}

void add_version(const Request& request, const std::optional<shard::NamedVersion>& named,
                 http::Headers& headers) {
  if (named) {
    headers.append(kVersionIdHeader, named->id == kNoVersion
                                         ? std::string(request.target.query.get("versionId"))
                                         : version_text(named->id, named->source_id));
    if (named->marker) headers.append("x-amz-delete-marker", "true");
  } else if (request.target.query.has("versionId")) {
    headers.append(kVersionIdHeader, version_text(0));
  }
}

void add_new_version(const std::optional<shard::NamedVersion>& named, http::Headers& headers) {
  if (named && named->id != 0)
    headers.append(kVersionIdHeader, version_text(named->id, named->source_id));
}

}  // namespace drumlin::s3
