// CreateMultipartUpload, AbortMultipartUpload, ListParts, ListMultipartUploads.
#include "s3/multipart/upload.h"

#include <fmt/format.h>

#include <charconv>

#include "s3/access/canonical_users.h"
#include "s3/body/body.h"
#include "s3/config/acl.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/config/replication.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/vendor/minio_request.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMostListed = 1000;

Response xml_answer(const XmlDocument& document) {
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.text = document.to_string();
  return response;
}

void add_owners(CanonicalUsers& owners, const XmlNode& node, uint64_t bucket_owner) {
  for (const char* name : {"Initiator", "Owner"})
    owners.describe(node.child(name), bucket_owner);
}

}  // namespace

std::string UploadChecksum::encode() const {
  return kind.has_value() ? fmt::format("{}/{}", checksum_name(*kind), type()) : std::string();
}

UploadChecksum UploadChecksum::decode(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return {};
  return {checksum_kind(text.substr(0, slash)), text.substr(slash + 1) == "FULL_OBJECT"};
}

Outcome<UploadChecksum> UploadChecksum::from(const http::Headers& headers) {
  UploadChecksum out;
  DRUMLIN_S3_ASSIGN(out.kind, checksum_algorithm(headers));
  const auto type = headers.find("x-amz-checksum-type");
  if (!out.kind.has_value()) {
    if (!type.has_value()) return out;
    return Error(ErrorCode::kInvalidRequest,
                 "The x-amz-checksum-type header can only be used with the "
                 "x-amz-checksum-algorithm header.");
  }
  out.full_object =
      type.has_value() ? http::iequals(*type, "FULL_OBJECT") : out.kind == ChecksumKind::kCrc64Nvme;
  const bool known = !type.has_value() || out.full_object || http::iequals(*type, "COMPOSITE");
  const bool possible = out.full_object ? is_crc(*out.kind) : out.kind != ChecksumKind::kCrc64Nvme;
  if (known && possible) return out;
  return Error(ErrorCode::kInvalidRequest,
               fmt::format("The {} checksum type cannot be used with the {} checksum algorithm.",
                           *type, headers.get("x-amz-checksum-algorithm")));
}

void UploadChecksum::add_to(const XmlNode& node) const {
  if (!kind.has_value()) return;
  node.text("ChecksumAlgorithm", checksum_element(*kind).substr(8));
  node.text("ChecksumType", type());
}

// Begins with a letter: minio-js takes what looks like a number for one.
std::string upload_id(uint64_t upload) {
  return fmt::format("u{:016x}", upload);
}

std::optional<uint64_t> parse_upload_id(std::string_view text) {
  uint64_t upload = 0;
  if (text.empty()) return std::nullopt;
  const auto parsed = std::from_chars(text.data() + 1, text.data() + text.size(), upload, 16);
  if (parsed.ec != std::errc() || upload_id(upload) != text) return std::nullopt;
  return upload;
}

Error no_such_upload(const Request& request) {
  return Error(ErrorCode::kNoSuchUpload)
      .with("UploadId", std::string(request.target.query.get("uploadId")));
}

Outcome<uint64_t> upload_of(const Request& request) {
  const auto upload = parse_upload_id(request.target.query.get("uploadId"));
  if (!upload.has_value()) return no_such_upload(request);
  return *upload;
}

Outcome<uint32_t> part_number_of(const Request& request) {
  const std::string_view text = request.target.query.get("partNumber");
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 1 ||
      number > shard::kMaxParts) {
    return invalid_argument("Part number must be an integer between 1 and 10000, inclusive",
                            "partNumber", text);
  }
  return number;
}

std::string checksum_of(const shard::Pairs& checksums, ChecksumKind kind) {
  for (const auto& [name, value] : checksums) {
    if (name == checksum_name(kind)) return value;
  }
  return {};
}

Outcome<Response> create_upload(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(shard::ObjectAttributes attributes, attributes_of(request.head.headers));
  DRUMLIN_S3_TRY(mark_replica(context, request, attributes));
  DRUMLIN_S3_ASSIGN(attributes.tags, tags_of(request.head.headers));
  DRUMLIN_S3_ASSIGN(attributes.lock, lock_of(context, request));
  DRUMLIN_S3_ASSIGN(attributes.acl, acl_of_new_object(context, request));
  DRUMLIN_S3_ASSIGN(const UploadChecksum checksum, UploadChecksum::from(request.head.headers));
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(encryption::EncryptionRequest encryption, encryption_of(request.head.headers));
  const auto begun = context.ask(store::BeginUpload{
      target.bucket, target.key, std::move(attributes), checksum.encode(), std::move(encryption)});
  if (!begun.ok()) return bucket_error(begun.status(), target.bucket);
  XmlDocument document("InitiateMultipartUploadResult", kNamespace);
  document.root().text("Bucket", target.bucket);
  document.root().text("Key", target.key);
  document.root().text("UploadId",
                       upload_id(begun->upload) + upload_id_suffix(request.head.headers));
  Response response = xml_answer(document);
  add_new_encryption(begun->seal, response.headers);
  add_abort(begun->abort, response.headers);
  if (checksum.kind.has_value()) {
    response.headers.append("x-amz-checksum-algorithm", checksum_element(*checksum.kind).substr(8));
    response.headers.append("x-amz-checksum-type", checksum.type());
  }
  return response;
}

Outcome<Response> abort_upload(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const uint64_t upload, upload_of(request));
  // Below the level kCheckedAborts, a partition aborts even for an outdated record of the bucket,
  // whose policy may have allowed more. A read notices that.
  const auto known =
      context.ask(store::ListParts{request.target.bucket, request.target.key, upload});
  if (!known.ok()) return bucket_error(known.status(), request.target.bucket);
  const auto aborted =
      context.ask(store::AbortUpload{request.target.bucket, request.target.key, upload});
  if (!aborted.ok()) return bucket_error(aborted.status(), request.target.bucket);
  if (aborted->outcome != store::Written::Outcome::kDone) return no_such_upload(request);
  Response response;
  response.status = 204;
  return response;
}

Outcome<Response> list_parts(Context& context, const Request& request) {
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const uint64_t upload, upload_of(request));
  DRUMLIN_S3_ASSIGN(const size_t limit, parse_limit(target.query, "max-parts", kMostListed));
  DRUMLIN_S3_ASSIGN(const size_t marker,
                    target.query.get("part-number-marker").empty()
                        ? Outcome<size_t>(size_t{0})
                        : parse_limit(target.query, "part-number-marker", shard::kMaxParts));
  const auto listed =
      context.ask(store::ListParts{target.bucket, target.key, upload, static_cast<uint32_t>(marker),
                                   static_cast<uint32_t>(limit)});
  if (!listed.ok()) return bucket_error(listed.status(), target.bucket);
  if (!listed->found) return no_such_upload(request);
  const UploadChecksum checksum = UploadChecksum::decode(listed->upload.checksum);
  XmlDocument document("ListPartsResult", kNamespace);
  const XmlNode root = document.root();
  root.text("Bucket", target.bucket);
  root.text("Key", target.key);
  root.text("UploadId", upload_id(upload));
  CanonicalUsers owners(context);
  add_owners(owners, root, listed->upload.attributes.owner.value_or(listed->owner));
  root.text("StorageClass", shown_storage_class(storage_class(listed->upload.attributes)));
  checksum.add_to(root);
  root.number("PartNumberMarker", marker);
  root.number("NextPartNumberMarker", listed->parts.empty() ? 0 : listed->parts.back().number);
  root.number("MaxParts", limit);
  root.boolean("IsTruncated", listed->truncated && !listed->parts.empty());
  for (const shard::Part& part : listed->parts) {
    const XmlNode node = root.child("Part");
    node.number("PartNumber", part.number);
    listed_time(node, "LastModified", part.modified, context.settings.listed_milliseconds);
    node.quoted("ETag", part.etag);
    node.number("Size", part.size);
    add_checksums(node, part.checksums);
  }
  Response response = xml_answer(document);
  add_abort(listed->abort, response.headers);
  return response;
}

Outcome<Response> list_uploads(Context& context, const Request& request) {
  const Query& query = request.target.query;
  store::ListUploads list;
  list.bucket = request.target.bucket;
  list.prefix = query.get("prefix");
  list.delimiter = query.get("delimiter");
  list.after = query.get("key-marker");
  DRUMLIN_S3_ASSIGN(list.limit, parse_limit(query, "max-uploads", kMostListed));
  const std::string_view upload_marker = query.get("upload-id-marker");
  if (!upload_marker.empty() && !list.after.empty()) {  // without a key marker it says nothing
    const auto after = parse_upload_id(upload_marker);
    if (!after.has_value()) {
      return invalid_argument("Invalid uploadId marker", "upload-id-marker", upload_marker);
    }
    list.after_upload = *after;
  }
  const std::string_view encoding = query.get("encoding-type");
  if (!encoding.empty() && encoding != "url") {
    return invalid_argument("Invalid Encoding Method specified in Request", "encoding-type",
                            encoding);
  }
  const auto encoded = [&](std::string_view text) {
    return encoding.empty() ? std::string(text) : percent_encode(text);
  };
  const auto listed = context.ask(list);
  if (!listed.ok()) return bucket_error(listed.status(), list.bucket);
  XmlDocument document("ListMultipartUploadsResult", kNamespace);
  const XmlNode root = document.root();
  root.text("Bucket", list.bucket);
  root.text("KeyMarker", encoded(list.after));
  root.text("UploadIdMarker", upload_marker);
  const bool truncated = listed->truncated && !listed->items.empty();
  if (truncated) {
    const auto& last = listed->items.back();
    root.text("NextKeyMarker", encoded(last.key));
    root.text("NextUploadIdMarker", last.common_prefix ? "" : upload_id(last.upload));
  }
  root.text("Prefix", encoded(list.prefix));
  if (!list.delimiter.empty()) root.text("Delimiter", encoded(list.delimiter));
  if (!encoding.empty()) root.text("EncodingType", "url");
  root.number("MaxUploads", list.limit);
  root.boolean("IsTruncated", truncated);
  CanonicalUsers owners(context);
  for (const auto& item : listed->items) {
    if (item.common_prefix) continue;
    const XmlNode node = root.child("Upload");
    node.text("Key", encoded(item.key));
    node.text("UploadId", upload_id(item.upload));
    add_owners(owners, node, item.owner.value_or(listed->owner));
    node.text("StorageClass", shown_storage_class(item.storage_class));
    listed_time(node, "Initiated", item.begun, context.settings.listed_milliseconds);
    UploadChecksum::decode(item.checksum).add_to(node);
  }
  for (const auto& item : listed->items) {
    if (item.common_prefix) root.child("CommonPrefixes").text("Prefix", encoded(item.key));
  }
  return xml_answer(document);
}

}  // namespace drumlin::s3
