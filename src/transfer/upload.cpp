#include "transfer/upload.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "base/text/uri.h"
#include "transfer/listing.h"
#include "transfer/text.h"
#include "transfer/workers.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

constexpr uint64_t kDefaultPart = 16 << 20;
constexpr uint64_t kMaxPart = 64 << 20;
constexpr uint64_t kMaxParts = 10'000;

// Cuts a body into parts.
class PartReader {
 public:
  PartReader(const Body& body, uint64_t size) : body_(body), left_(size) {}
  bool done() const { return left_ == 0; }

  Result<std::string> next(uint64_t max) {
    const Status wrong_size(Code::kCorrupt, "the content does not have the announced size");
    const size_t size = std::min(max, left_);
    std::string part;
    part.reserve(std::min(size, kMaxPart));
    while (part.size() < size) {
      DRUMLIN_TRY(fill());
      if (piece_.empty()) return wrong_size;
      const size_t n = std::min(size - part.size(), piece_.size());
      part.append(piece_, 0, n);
      piece_.erase(0, n);
    }
    left_ -= size;
    if (done()) {
      DRUMLIN_TRY(fill());
      if (!piece_.empty()) return wrong_size;
    }
    return part;
  }

 private:
  Status fill() {
    if (!piece_.empty()) return {};
    DRUMLIN_ASSIGN(piece_, body_());
    return {};
  }

  const Body& body_;
  uint64_t left_;
  std::string piece_;
};

// 0: one request.
uint64_t part_size(const Upload& what) {
  const ObjectInfo& info = what.info;
  // The copied parts take at most half of the numbers.
  if (what.beginning) return std::max(kDefaultPart, info.size / (kMaxParts / 2) + 1);
  if (what.exact_part_bytes != 0)
    return info.size > what.exact_part_bytes ? what.exact_part_bytes : 0;
  const uint64_t min = info.size / kMaxParts + 1;
  const uint64_t wanted = info.part_bytes;
  if (wanted <= kMaxPart && (wanted == info.size || wanted >= std::max(kMinPartBytes, min))) {
    return wanted;
  }
  return info.size <= kMaxPart ? 0 : std::max(kDefaultPart, min);
}

// Tags in other scripts can take 46 KiB when they are encoded, which no server takes as a header.
bool has_large_tags(const Attributes& attributes) {
  constexpr size_t kMaxInHeader = 4 << 10;
  return value_of(attributes, kTags).size() > kMaxInHeader;
}

// In milliseconds; 0: none.
uint64_t ttl_of(const Upload& what, WallTime now) {
  const auto expiry = parse_time(value_of(what.info.attributes, kExpiry));
  if (!expiry) return what.ttl_ms;
  // Rounded up twice, as parse_time() and the division drop fractions: a copy never ends early.
  const auto left = static_cast<uint64_t>((std::max(*expiry, now) - now) / 1s + 2) * 1000;
  return what.ttl_ms == 0 ? left : std::min(left, what.ttl_ms);
}

void add_attributes(Client& client, const Upload& what, Request& request) {
  const Attributes& attributes = what.info.attributes;
  for (const auto& [name, value] : attributes) {
    if (name == kTags && has_large_tags(attributes)) continue;
    if (name != kExpiry) request.headers.append(name, value);
  }
  const uint64_t ttl_ms = ttl_of(what, client.runtime().clock().wall());
  if (ttl_ms == 0) return;
  if (client.is_s3()) {
    request.headers.append("x-drumlin-ttl", std::to_string((ttl_ms + 999) / 1000));
  } else {
    add_parameter(request.query, "ttl", std::to_string(ttl_ms));
  }
}

std::string md5_of(Client& client, std::string_view bytes) {
  Md5Digest digest{};
  compute(client.runtime(), bytes.size(), [&] { digest = md5(bytes); });
  return std::string(as_view(digest));
}

Result<Uploaded> commit(Client& client, const Upload& what, Request& request,
                        const std::string& etag) {
  if (what.replaces && what.replaces->empty()) {
    request.headers.set("If-None-Match", "*");
  } else if (what.replaces) {
    request.headers.set("If-Match", '"' + *what.replaces + '"');
  }
  if (what.before_commit) DRUMLIN_TRY(what.before_commit(etag));
  DRUMLIN_ASSIGN(const Response response,
                 what.send_commit ? what.send_commit(request) : client.send(request));
  const http::Headers& headers = response.head.headers;
  Uploaded out{bare_etag(headers.get("ETag")),
               std::string(headers.find("x-amz-version-id").value_or(kNullVersion))};
  if (request.method == "POST") {
    DRUMLIN_ASSIGN(const XmlElement result,
                   parse_xml(response.body, "CompleteMultipartUploadResult"));
    out.etag = bare_etag(result.get("ETag"));
  }
  if (client.is_s3() && has_large_tags(what.info.attributes)) {
    std::string query = "tagging=";
    if (out.version != kNullVersion) add_parameter(query, "versionId", out.version);
    DRUMLIN_TRY(client.put_document(what.bucket, what.key, query,
                                    tagging_document(value_of(what.info.attributes, kTags))));
  }
  return out;
}

uint64_t bytes_to_send(const Upload& what) {
  return what.info.size - (what.beginning ? what.beginning->size : 0);
}

std::string listed_part(size_t number, std::string_view etag) {
  return xml_element("Part",
                     xml_text("PartNumber", std::to_string(number)) + xml_text("ETag", etag));
}

// Adds the first parts to `list`, and returns their number. They have nearly equal sizes, so that
// the last one is not too small.
Result<size_t> copy_beginning(Client& client, const Upload& what, const std::string& query,
                              std::string& list) {
  const Beginning& from = *what.beginning;
  std::string source = percent_encode("/" + what.bucket + "/" + what.key);
  if (!from.version.empty()) source += "?versionId=" + percent_encode(from.version, false);
  const uint64_t count = std::min((from.size + kMaxPart - 1) / kMaxPart, kMaxParts / 2);
  for (uint64_t i = 0; i < count; ++i) {
    Request request{"PUT", what.bucket, what.key, fmt::format("{}&partNumber={}", query, i + 1)};
    request.headers.set("x-amz-copy-source", source);
    request.headers.set("x-amz-copy-source-if-match", '"' + from.etag + '"');
    if (count > 1) {
      request.headers.set(
          "x-amz-copy-source-range",
          fmt::format("bytes={}-{}", from.size * i / count, from.size * (i + 1) / count - 1));
    }
    DRUMLIN_ASSIGN(const Response response, client.send(request));
    DRUMLIN_ASSIGN(const XmlElement result, parse_xml(response.body, "CopyPartResult"));
    list += listed_part(i + 1, result.get("ETag"));
  }
  return count;
}

Result<Uploaded> send_parts(Client& client, const Upload& what, PartReader& parts,
                            const std::string& upload_id) {
  if (what.on_multipart) DRUMLIN_TRY(what.on_multipart(upload_id));
  std::string query;
  add_parameter(query, "uploadId", upload_id);
  std::string list;
  std::string digests;
  size_t count = 0;
  if (what.beginning) {
    DRUMLIN_ASSIGN(count, copy_beginning(client, what, query, list));
  }
  while (!parts.done()) {
    DRUMLIN_ASSIGN(const std::string part, parts.next(part_size(what)));
    const std::string digest = md5_of(client, part);
    const std::string number = std::to_string(++count);
    Request request{"PUT", what.bucket, what.key, query + "&partNumber=" + number, {}, part};
    request.headers.set("Content-MD5", base64_encode(digest));
    request.persistence = kUploadPersistence;
    DRUMLIN_ASSIGN(const Response response, client.send(request));
    list += listed_part(count, response.head.headers.get("ETag"));
    digests += digest;
  }
  const std::string document = xml_element("CompleteMultipartUpload", list);
  Request complete{"POST", what.bucket, what.key, query, {}, document};
  complete.persistence = kUploadPersistence;
  return commit(client, what, complete, fmt::format("{}-{}", hex(md5(digests)), count));
}

Request abort_request(const ObjectName& name, const std::string& upload_id) {
  DRUMLIN_CHECK(!upload_id.empty(), "the request would delete the object");
  Request request{"DELETE", name.bucket, name.key};
  add_parameter(request.query, "uploadId", upload_id);
  return request;
}

}  // namespace

uint64_t bytes_in_memory(const Upload& what) {
  if (what.beginning) return std::min(bytes_to_send(what), part_size(what));
  return part_size(what) == 0 ? what.info.size : part_size(what);
}

Result<Uploaded> upload(Client& client, const Upload& what, const Body& body) {
  // Without a key the request would concern the bucket.
  if (what.key.empty()) return Status(Code::kInvalidArgument, "a key cannot be empty");
  if (what.info.attributes.contains("x-amz-meta-snowball-auto-extract")) {
    return Status(Code::kUnsupported,
                  "with its metadata snowball-auto-extract it would be unpacked instead of stored: "
                  "remove that metadata at the source");
  }
  DRUMLIN_CHECK(!what.beginning || (what.beginning->size >= kMinPartBytes &&
                                    what.beginning->size < what.info.size && !what.before_commit));
  PartReader parts(body, bytes_to_send(what));
  Request request{"PUT", what.bucket, what.key};
  add_attributes(client, what, request);
  if (part_size(what) == 0) {
    DRUMLIN_ASSIGN(const std::string bytes, parts.next(what.info.size));
    const std::string digest = md5_of(client, bytes);
    request.body = bytes;
    request.headers.set("Content-MD5", base64_encode(digest));
    if (what.checksum) {
      Request summed = request;
      summed.headers.set("x-amz-checksum-" + what.checksum->first, what.checksum->second);
      client.add_request_id(summed.headers);
      Result<Uploaded> stored = commit(client, what, summed, hex(digest));
      if (!stored.is(Code::kInvalidArgument) && !stored.is(Code::kUnsupported)) return stored;
    }
    client.add_request_id(request.headers);
    return commit(client, what, request, hex(digest));
  }
  if (!client.is_s3()) return Status(Code::kTooLarge, "too large for a namespace: use a bucket");
  request.method = "POST";
  request.query = "uploads=";
  client.send_postponed();
  DRUMLIN_ASSIGN(const Response response, client.send(request));
  DRUMLIN_ASSIGN(const XmlElement created,
                 parse_xml(response.body, "InitiateMultipartUploadResult"));
  const std::string upload_id = created.get("UploadId");
  if (upload_id.empty()) return Status(Code::kCorrupt, "the server's answer has no UploadId");
  auto result = send_parts(client, what, parts, upload_id);
  if (result.ok()) return result;
  const ObjectName name{what.bucket, what.key};
  const Status aborted = abort_upload(client, name, upload_id);
  // Its parts would stay, and be charged for.
  if (is_outage(aborted) || aborted.is(Code::kIo)) client.postpone(abort_request(name, upload_id));
  return result;
}

Status abort_upload(Client& client, const ObjectName& name, const std::string& upload_id) {
  const auto response = client.send(abort_request(name, upload_id));
  return response.is(Code::kNotFound) ? Status() : response.status();
}

}  // namespace drumlin::transfer
