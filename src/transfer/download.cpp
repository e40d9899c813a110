#include "transfer/download.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/date.h"
#include "transfer/text.h"
#include "transfer/workers.h"

namespace drumlin::transfer {
namespace {

Request request_for(const char* method, const ObjectName& name, std::string query = {}) {
  add_parameter(query, "versionId", name.version);
  return {method, name.bucket, name.key, std::move(query)};
}

Result<ObjectInfo> describe(Client& client, const ObjectName& name, const http::Headers& headers,
                            Tags tags) {
  ObjectInfo info;
  info.etag = bare_etag(headers.get("ETag"));
  const WallTime modified = http::parse_date(headers.get("Last-Modified")).value_or(WallTime());
  info.modified = static_cast<uint64_t>(std::max(modified, WallTime()).time_since_epoch() / 1s);
  info.attributes = attributes_of(headers, client.runtime().clock().wall());
  if (!client.is_s3()) info.attributes.erase("cache-control");  // not stored with the value
  const bool announced = parse_unsigned(headers.get("x-amz-tagging-count")).value_or(0) > 0;
  if (!announced && tags == Tags::kIfAnnounced) return info;
  const auto tagging = client.send(request_for("GET", name, "tagging="));
  if (!announced && (tagging.is(Code::kUnsupported) || tagging.is(Code::kNotFound))) return info;
  DRUMLIN_TRY(tagging.status());
  DRUMLIN_ASSIGN(const std::string found, parse_tagging(tagging->body));
  if (!found.empty()) info.attributes[kTags] = found;
  return info;
}

Status check_range(const Response& response, uint64_t offset, uint64_t size) {
  const uint64_t length = std::min<uint64_t>(kRangeBytes, size - offset);
  const std::string expected = fmt::format("bytes {}-{}/{}", offset, offset + length - 1, size);
  if (response.body.size() == length &&
      (size == 0 || response.head.headers.get("Content-Range") == expected)) {
    return {};
  }
  return {Code::kCorrupt, "the server did not send the requested range, " + expected};
}

Result<std::string> read_range(Client& client, const ObjectName& name, const ObjectInfo& info,
                               uint64_t offset) {
  Request request = request_for("GET", name);
  request.headers.set("Range", fmt::format("bytes={}-{}", offset, offset + kRangeBytes - 1));
  request.headers.set("If-Match", '"' + info.etag + '"');
  auto response = send_for_stored_bytes(client, request);
  if (response.is(Code::kFailedPrecondition) || response.is(Code::kTooLarge) ||
      (response.ok() && bare_etag(response->head.headers.get("ETag")) != info.etag)) {
    return Status(Code::kFailedPrecondition, "it was replaced while it was read");
  }
  DRUMLIN_TRY(response.status());
  DRUMLIN_TRY(check_range(*response, offset, info.size));
  return std::move(response->body);
}

}  // namespace

Body body_of(std::string bytes) {
  return [rest = std::move(bytes)]() mutable -> Result<std::string> {
    return std::exchange(rest, {});
  };
}

Result<std::string> read_all(const Body& body) {
  for (std::string all;;) {
    DRUMLIN_ASSIGN(const std::string piece, body());
    if (piece.empty()) return all;
    all += piece;
  }
}

Result<std::string> sha256_of(Runtime& runtime, const Body& body) {
  for (Hasher hasher(Hasher::Kind::kSha256);;) {
    DRUMLIN_ASSIGN(const std::string piece, body());
    if (piece.empty()) return hasher.finish();
    compute(runtime, piece.size(), [&] { hasher.update(piece); });
  }
}

// Some servers decompress an object with Content-Encoding: gzip unless the client accepts that.
// Others compress a plain one if it does, and show that by a weak ETag (RFC 9110, 8.8.1).
Result<Response> send_for_stored_bytes(Client& client, Request request) {
  if (!client.is_s3()) return client.send(request);
  request.headers.set("Accept-Encoding", "gzip");
  auto response = client.send(request);
  if (!response.ok() || !response->head.headers.get("ETag").starts_with("W/")) return response;
  request.headers.set("Accept-Encoding", "identity");
  return client.send(request);
}

Result<ObjectInfo> stat_object(Client& client, const ObjectName& name, Tags tags) {
  DRUMLIN_ASSIGN(const Response response, send_for_stored_bytes(client, request_for("HEAD", name)));
  DRUMLIN_ASSIGN(ObjectInfo info, describe(client, name, response.head.headers, tags));
  info.size = response.head.content_length.value_or(0);
  return info;
}

Result<Download> download(Client& client, const ObjectName& name) {
  Request request = request_for("GET", name);
  if (client.is_s3()) request.headers.set("Range", fmt::format("bytes=0-{}", kRangeBytes - 1));
  auto first = send_for_stored_bytes(client, request);
  if (first.is(Code::kTooLarge)) first = client.send(request_for("GET", name));  // it is empty
  DRUMLIN_TRY(first.status());
  const http::Headers& headers = first->head.headers;
  DRUMLIN_ASSIGN(ObjectInfo info, describe(client, name, headers, Tags::kIfAnnounced));
  info.size = first->body.size();
  if (first->head.status == 206) {
    info.size = parse_unsigned(cut(headers.get("Content-Range"), '/').second).value_or(0);
    DRUMLIN_TRY(check_range(*first, 0, info.size));
  }
  if (info.etag.find('-') != std::string::npos) {
    // Optional: without the size of the parts, a copy only gets another ETag.
    const auto part = send_for_stored_bytes(client, request_for("HEAD", name, "partNumber=1"));
    if (part.ok()) info.part_bytes = part->head.content_length.value_or(0);
  }
  Body body = [&client, name, info, piece = std::move(first->body),
               offset = uint64_t{0}]() mutable -> Result<std::string> {
    if (piece.empty() && offset < info.size) {
      DRUMLIN_ASSIGN(piece, read_range(client, name, info, offset));
    }
    offset += piece.size();
    return std::exchange(piece, {});
  };
  return Download{std::move(info), std::move(body)};
}

}  // namespace drumlin::transfer
