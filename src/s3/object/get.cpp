// GetObject and HeadObject: the same answer, with and without the bytes.
#include "s3/object/get.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/text/utc.h"
#include "http/date.h"
#include "observe/log.h"
#include "s3/body/body.h"
#include "s3/body/large_body.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/multipart/upload.h"
#include "s3/object/parts.h"
#include "s3/object/tiers.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/range.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

struct Override {
  std::string_view parameter;
  std::string_view header;
};
constexpr std::array kOverrides = {
    Override{"response-cache-control", "Cache-Control"},
    Override{"response-content-disposition", "Content-Disposition"},
    Override{"response-content-encoding", "Content-Encoding"},
    Override{"response-content-language", "Content-Language"},
    Override{"response-content-type", "Content-Type"},
    Override{"response-expires", "Expires"},
};

void add_validators(const shard::ObjectRecord& object, http::Headers& headers) {
  headers.append("ETag", "\"" + object.attributes.etag + "\"");
  headers.append("Last-Modified", http::format_date(object.modified));
  headers.append(kVersionHeader, std::to_string(object.version));
}

void add_stored(const Request& request, const shard::ObjectRecord& object, http::Headers& headers) {
  for (const auto& [name, value] : object.attributes.headers)
    headers.append(name, value);
  for (const Override& each : kOverrides) {
    const std::string_view value = request.target.query.get(each.parameter);
    if (!value.empty()) headers.set(each.header, value);
  }
  if (!headers.has("Content-Type")) headers.append("Content-Type", "binary/octet-stream");
  for (const auto& [name, value] : object.attributes.user) {
    headers.append("x-amz-meta-" + name, value);
  }
}

// Of what the answer has, all of it: a client holds them against the bytes.
void add_checksums(const Request& request, const shard::Pairs& checksums,
                   const shard::Pairs& of_object, http::Headers& headers) {
  if (!http::iequals(request.head.headers.get("x-amz-checksum-mode"), "ENABLED")) return;
  for (const auto& [name, value] : checksums) {
    headers.append("x-amz-checksum-" + name, value);
  }
  // The type is the object's, also in the answer for one of its parts.
  if (checksums.empty()) return;
  headers.append("x-amz-checksum-type", checksum_type(of_object.empty() ? checksums : of_object));
}

Error invalid_range(std::string_view asked, const shard::ObjectRecord& object) {
  Error error = Error(ErrorCode::kInvalidRange)
                    .with("RangeRequested", std::string(asked))
                    .with("ActualObjectSize", std::to_string(object.size));
  error.headers.append("Content-Range", "bytes */" + std::to_string(object.size));
  error.headers.append(kVersionHeader, std::to_string(object.version));
  return error;
}

Error invalid_part_number(uint32_t asked, const shard::ObjectRecord& object) {
  Error error = Error(ErrorCode::kInvalidPartNumber)
                    .with("PartNumberRequested", std::to_string(asked))
                    .with("ActualPartCount", std::to_string(std::max(1U, parts_count(object))));
  error.headers.append("Content-Range", "bytes */" + std::to_string(object.size));
  error.headers.append(kVersionHeader, std::to_string(object.version));
  return error;
}

}  // namespace

Error no_such_key(const Request& request, uint64_t version) {
  Error error = Error(ErrorCode::kNoSuchKey).with("Key", request.target.key);
  error.headers.append(kVersionHeader, std::to_string(version));
  return error;
}

Error missing(const Request& request, const store::GotObject& got) {
  const bool marked = got.named && got.named->marker;
  const auto version = request.target.query.find("versionId");
  Error error = no_such_key(request, got.version);
  if (marked && version.has_value()) {
    error = Error(ErrorCode::kMethodNotAllowed)
                .with("Method", request.head.method)
                .with("ResourceType", "DeleteMarker");
    error.headers.append("Allow", "DELETE");
    if (got.marked) error.headers.append("Last-Modified", http::format_date(*got.marked));
  } else if (version.has_value()) {
    error = Error(ErrorCode::kNoSuchVersion)
                .with("Key", request.target.key)
                .with("VersionId", std::string(*version));
  }
  if (marked) add_version(request, got.named, error.headers);
  return error;
}

// The "null" version was either absent or a delete marker, which have different errors.
Error missing_before_read(const Request& request, uint64_t version) {
  if (!request.target.query.has("versionId")) return no_such_key(request, version);
  return {ErrorCode::kOperationAborted, "The version was written meanwhile. Please try again."};
}

std::optional<Outcome<Response>> early_answer(const Request& request, const store::GotObject& got) {
  if (!got.found) return missing(request, got);
  const shard::ObjectRecord& object = got.object;
  switch (evaluate(request.head.headers, object.attributes.etag, object.modified)) {
    case Condition::kHolds:
      return std::nullopt;
    case Condition::kFailed: {
      Error error =
          Error(ErrorCode::kPreconditionFailed)
              .with("Condition",
                    request.head.headers.has("If-Match") ? "If-Match" : "If-Unmodified-Since");
      error.headers.append(kVersionHeader, std::to_string(object.version));
      return error;
    }
    case Condition::kNotModified:
      break;
  }
  Response response;
  response.status = 304;
  add_validators(object, response.headers);
  // A cache renews its copy by these: RFC 9110, 15.4.5.
  for (const auto& [name, value] : object.attributes.headers) {
    if (name == "Cache-Control" || name == "Expires") response.headers.append(name, value);
  }
  for (const Override& each : kOverrides) {
    const std::string_view value = request.target.query.get(each.parameter);
    const bool for_caches = each.header == "Cache-Control" || each.header == "Expires";
    if (for_caches && !value.empty()) response.headers.set(each.header, value);
  }
  return response;
}

namespace {

// The size up to which a body comes with the first query. It shrinks with the settings for larger
// bodies, so that the small bodies of a simulation take the same paths.
uint64_t first_bytes(const Settings& settings) {
  const uint64_t large = std::max<uint64_t>(settings.inline_bytes, settings.chunk_bytes);
  return std::min<uint64_t>({256 << 10, large / 4 + 1, settings.body_bytes_per_user / 8 + 1});
}

// It may have been replaced by a larger one while memory was waited for.
constexpr int kRounds = 4;

// What the request wants of the object, if not all of it.
struct Asked {
  std::string_view range_text;
  std::optional<ByteRange> range;
  std::optional<uint32_t> part;     // then there is no range
  std::optional<uint64_t> version;  // else the present object
  std::string customer_key;
};

struct Fetched {
  store::GotObject got;
  Memory memory;  // for got.body
};

// Memory for the body is taken before it is asked for: however many clients ask, no more bodies are
// held than there is memory for. The size is not known before; so a small body comes at once, and a
// larger one when there is room for all of it: from this node's caches, or by asking again. Nothing
// is held while waiting.
Outcome<Fetched> fetch(Context& context, const Request& request, const Asked& wanted) {
  const std::optional<ByteRange>& range = wanted.range;
  const Instant deadline = context.deadline();
  uint64_t room = context.runtime.buggify("s3.little_room_at_first", first_bytes(context.settings),
                                          uint64_t{1}, uint64_t{64});
  DRUMLIN_S3_ASSIGN(auto memory, acquire_body_bytes(context, room, deadline));
  for (int round = 0; round < kRounds; ++round) {
    auto got = context.ask(store::GetObject{request.target.bucket, request.target.key, true,
                                            range.value_or(ByteRange()), room, wanted.version,
                                            wanted.customer_key});
    if (got.is(Code::kCorrupt)) return stored_body_error(got.status());
    if (!got.ok()) return bucket_error(got.status(), request.target.bucket);
    memory.shrink(got->body.size());
    DRUMLIN_S3_TRY(check_key(*got, wanted.customer_key));
    if (!got->body_left_out) return Fetched{std::move(*got), std::move(memory)};
    if (auto early = early_answer(request, *got)) return Fetched{std::move(*got), {}};
    const std::optional<Span> asked =
        range.has_value() ? resolve(*range, got->object.size) : Span{0, got->object.size};
    if (!got->parts.empty()) {
      DRUMLIN_S3_ASSIGN(memory,
                        acquire_chunks(context, asked.has_value() ? asked->count : 0, deadline));
      return Fetched{std::move(*got), std::move(memory)};
    }
    // An encrypted body comes as a whole.
    const bool whole = !got->object.attributes.seal.empty();
    const uint64_t needed = !asked.has_value() ? 0 : whole ? got->object.size : asked->count;
    if (needed <= room) break;
    room = needed;
    DRUMLIN_S3_ASSIGN(memory, acquire_body_bytes(context, room, deadline));
    if (!got->body_here) continue;
    if (auto body = context.ask(store::ReadCached{*got->body_here, got->first, needed});
        body.ok()) {
      got->body = std::move(*body);
      return Fetched{std::move(*got), std::move(memory)};
    }
  }
  return from_store({Code::kExhausted, "the object grew each time that it was read"});
}

// Without credentials, any link could change the headers of the answer, such as its Content-Type.
Check refuse_anonymous_overrides(const Caller& caller, const Request& request) {
  if (caller.access.who.kind != auth::Principal::Kind::kAnonymous) return good();
  const bool any = std::any_of(kOverrides.begin(), kOverrides.end(), [&](const Override& each) {
    return request.target.query.has(each.parameter);
  });
  if (!any) return good();
  return Error(ErrorCode::kInvalidRequest,
               "Request specific response headers cannot be used for anonymous GET requests.");
}

Outcome<Asked> asked_for(const Request& request) {
  Asked out;
  out.range_text = request.head.headers.get("Range");
  out.range = parse_range(out.range_text);
  if (!request.target.query.has("partNumber")) return out;
  DRUMLIN_S3_ASSIGN(out.part, part_number_of(request));
  if (request.head.headers.has("Range")) {
    return Error(ErrorCode::kInvalidRequest,
                 "Cannot specify both Range header and partNumber query parameter");
  }
  return out;
}

// Which parts there are comes with the body, of which nothing is wanted.
Outcome<Fetched> fetch_head(Context& context, const Request& request, const Asked& asked) {
  auto got = context.ask(store::GetObject{request.target.bucket,
                                          request.target.key,
                                          asked.part.has_value(),
                                          {},
                                          0,
                                          asked.version,
                                          asked.customer_key,
                                          /*only_parts=*/true});
  if (!got.ok()) return bucket_error(got.status(), request.target.bucket);
  DRUMLIN_S3_TRY(check_key(*got, asked.customer_key));
  return Fetched{std::move(*got), {}};
}

// The bytes that the answer has, and what its status and headers tell of them.
Outcome<Span> choose(const Request& request, const Asked& asked, const store::GotObject& got,
                     Response& response) {
  const shard::ObjectRecord& object = got.object;
  PartOfObject chosen{{0, object.size}, object.attributes.checksums};
  if (asked.part.has_value()) {
    auto part = part_of(got, *asked.part);
    if (!part.has_value()) return invalid_part_number(*asked.part, object);
    chosen = std::move(*part);
    const uint32_t count = parts_count(object);
    if (count > 0) response.headers.append("x-amz-mp-parts-count", std::to_string(count));
  } else if (asked.range.has_value()) {
    const std::optional<Span> resolved = resolve(*asked.range, object.size);
    if (!resolved.has_value()) return invalid_range(asked.range_text, object);
    chosen = {*resolved, {}};
  }
  const Span& span = chosen.span;
  add_checksums(request, chosen.checksums, object.attributes.checksums, response.headers);
  if ((asked.part.has_value() || asked.range.has_value()) && span.count > 0) {
    response.status = 206;
    response.headers.append("Content-Range", "bytes " + std::to_string(span.first) + "-" +
                                                 std::to_string(span.first + span.count - 1) + "/" +
                                                 std::to_string(object.size));
  }
  return span;
}

// MinIO's extension, by which mc copies the tags with an object.
Check add_tags_if_asked(const Context& context, const Request& request, const Asked& asked,
                        http::Headers& headers) {
  if (request.head.headers.get(kTaggingDirective) != "ACCESS") return good();
  const Target& target = request.target;
  const auto tags = readable_tags(
      context.store, {target.bucket, target.key, false, {}, 0, asked.version}, context.call());
  if (!tags.ok()) return bucket_error(tags.status(), target.bucket);
  if (!tags->empty()) headers.append(kTaggingHeader, *tags);
  return good();
}

Outcome<Response> answer(Context& context, const Request& request, bool with_body) {
  DRUMLIN_S3_TRY(refuse_anonymous_overrides(context.caller, request));
  DRUMLIN_S3_ASSIGN(Asked asked, asked_for(request));
  DRUMLIN_S3_ASSIGN(asked.version, version_asked(context, request.target));
  DRUMLIN_S3_ASSIGN(asked.customer_key, customer_key_of(request.head.headers));
  const auto fetch_it = [&] {
    return with_body ? fetch(context, request, asked) : fetch_head(context, request, asked);
  };
  DRUMLIN_S3_ASSIGN(auto&& fetched, fetch_it());
  if (asked.range.has_value() && fetched.got.found &&
      !range_applies(request.head.headers, fetched.got.object.attributes.etag,
                     fetched.got.object.modified)) {
    asked.range.reset();
    fetched = Fetched{};
    DRUMLIN_S3_ASSIGN(fetched, fetch_it());
  }
  store::GotObject& got = fetched.got;
  if (auto early = early_answer(request, got)) return std::move(*early);
  if (with_body) DRUMLIN_S3_TRY(check_restored(got));
  Response response;
  response.headers.append("Accept-Ranges", "bytes");
  DRUMLIN_S3_ASSIGN(const Span span, choose(request, asked, got, response));
  add_validators(got.object, response.headers);
  add_stored(request, got.object, response.headers);
  add_version(request, got.named, response.headers);
  DRUMLIN_S3_TRY(add_lock(context, request.target, got.object.attributes.lock, response.headers));
  add_encryption(got.object.attributes.seal, response.headers);
  add_expiry(got.expiry, response.headers);
  add_tier(got, response.headers);
  if (got.replication != shard::CopyStatus::kUncovered)
    response.headers.append(shard::kReplicationStatusHeader, status_text(got.replication));
  if (got.object.expires != WallTime()) {
    response.headers.append(kExpiresHeader, rfc3339(got.object.expires));
  }
  if (const auto& tags = got.object.attributes.tags; !tags.empty()) {
    response.headers.append("x-amz-tagging-count", std::to_string(tags.size()));
    DRUMLIN_S3_TRY(add_tags_if_asked(context, request, asked, response.headers));
  }
  response.content_length = span.count;
  if (!with_body) return response;
  if (!got.parts.empty()) {
    if (span.count == 0) return response;
    response.stream = send_large(context, got, span.first, span.count);
    response.memory = std::move(fetched.memory);
    return response;
  }
  if (got.body.size() != span.count || (asked.range.has_value() && got.first != span.first)) {
    return Error(ErrorCode::kInternalError,
                 "The store returned other bytes than it was asked for.");
  }
  response.memory = std::move(fetched.memory);
  response.blob = std::move(got.body);
  return response;
}

}  // namespace

Outcome<Response> get_object(Context& context, const Request& request) {
  return answer(context, request, true);
}

Outcome<Response> head_object(Context& context, const Request& request) {
  return answer(context, request, false);
}

}  // namespace drumlin::s3
