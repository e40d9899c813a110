// GetObjectAttributes.
#include <algorithm>
#include <array>

#include "auth/canonical.h"
#include "base/search.h"
#include "base/text/text.h"
#include "http/date.h"
#include "s3/config/encryption.h"
#include "s3/object/get.h"
#include "s3/object/parts.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxListedParts = 1000;
constexpr std::string_view kWantedHeader = "x-amz-object-attributes";
constexpr std::array<std::string_view, 5> kAttributes = {"ETag", "Checksum", "ObjectParts",
                                                         "StorageClass", "ObjectSize"};

struct Wanted {
  std::vector<std::string_view> names;
  size_t max_parts = kMaxListedParts;
  size_t after_part = 0;

  bool has(std::string_view name) const { return contains(names, name); }
};

Outcome<Wanted> wanted(const http::Headers& headers) {
  Wanted out;
  for (std::string_view value : headers.all(kWantedHeader)) {
    while (!value.empty()) {
      const size_t comma = std::min(value.find(','), value.size());
      const std::string_view name = trim(value.substr(0, comma));
      value.remove_prefix(std::min(comma + 1, value.size()));
      if (!contains(kAttributes, name)) {
        return invalid_argument("Invalid attribute name specified.", kWantedHeader, name);
      }
      out.names.push_back(name);
    }
  }
  if (out.names.empty()) {
    return Error(ErrorCode::kInvalidRequest,
                 "The x-amz-object-attributes header specifying the attributes to be retrieved is "
                 "either missing or empty");
  }
  DRUMLIN_S3_ASSIGN(out.max_parts, parse_limit(headers.find("x-amz-max-parts"), "x-amz-max-parts",
                                               kMaxListedParts));
  if (const auto marker = headers.find("x-amz-part-number-marker")) {
    DRUMLIN_S3_ASSIGN(out.after_part,
                      parse_limit(marker, "x-amz-part-number-marker", shard::kMaxParts));
  }
  return out;
}

// As at Amazon, parts are listed only if they have checksums. Otherwise only their count is.
void add_parts(const XmlNode& root, const store::GotObject& got, const Wanted& wanted) {
  const uint32_t count = parts_count(got.object);
  if (count == 0) return;
  const XmlNode node = root.child("ObjectParts");
  node.number("PartsCount", count);
  if (got.parts.empty() || got.parts.front().checksums.empty()) return;
  const size_t last = std::min<size_t>(count, wanted.after_part + wanted.max_parts);
  node.number("PartNumberMarker", wanted.after_part);
  node.number("NextPartNumberMarker", std::max(last, wanted.after_part));
  node.number("MaxParts", wanted.max_parts);
  node.boolean("IsTruncated", last < count);
  for (size_t position = wanted.after_part + 1; position <= last; ++position) {
    const XmlNode item = node.child("Part");
    item.number("PartNumber", position);
    const bool listed = position <= got.parts.size();  // see part_of()
    item.number("Size", listed ? got.parts[position - 1].size : 0);
    if (listed) add_checksums(item, got.parts[position - 1].checksums);
  }
}

}  // namespace

Outcome<Response> get_object_attributes(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const Wanted wanted, wanted(request.head.headers));
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  DRUMLIN_S3_ASSIGN(const std::string key, customer_key_of(request.head.headers));
  const auto got = context.ask(store::GetObject{.bucket = request.target.bucket,
                                                .key = request.target.key,
                                                .with_body = wanted.has("ObjectParts"),
                                                .range = {},
                                                .max_body = 0,
                                                .id = version,
                                                .customer_key = key,
                                                .only_parts = true});
  if (!got.ok()) return bucket_error(got.status(), request.target.bucket);
  DRUMLIN_S3_TRY(check_key(*got, key));
  if (auto early = early_answer(request, *got)) return std::move(*early);
  const shard::ObjectAttributes& attributes = got->object.attributes;
  XmlDocument document("GetObjectAttributesResponse", kNamespace);
  const XmlNode root = document.root();
  if (wanted.has("ETag")) root.text("ETag", attributes.etag);  // without quotes here
  if (wanted.has("Checksum") && !attributes.checksums.empty()) {
    const XmlNode checksum = root.child("Checksum");
    add_checksums(checksum, attributes.checksums);
    checksum.text("ChecksumType", checksum_type(attributes.checksums));
  }
  if (wanted.has("ObjectParts")) add_parts(root, *got, wanted);
  if (wanted.has("StorageClass")) {
    root.text("StorageClass", shown_storage_class(storage_class_of(got->object)));
  }
  if (wanted.has("ObjectSize")) root.number("ObjectSize", got->object.size);
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.headers.append("Last-Modified", http::format_date(got->object.modified));
  response.headers.append(kVersionHeader, std::to_string(got->object.version));
  add_version(request, got->named, response.headers);
  response.text = document.to_string();
  return response;
}

}  // namespace drumlin::s3
