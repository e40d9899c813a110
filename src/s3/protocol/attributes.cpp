#include "s3/protocol/attributes.h"

#include <algorithm>
#include <array>

#include "auth/canonical.h"
#include "base/codec.h"
#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "s3/body/checksum.h"
#include "s3/config/website.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxUserMetadataBytes = 2048;
constexpr size_t kMaxRedirectBytes = 2048;
constexpr uint64_t kMaxTtlSeconds = 3'153'600'000;  // a hundred years
constexpr std::string_view kUserPrefix = "x-amz-meta-";
// Kept and sent back as they came. Content-Encoding too, but for aws-chunked.
constexpr std::array<std::string_view, 5> kStoredHeaders = {
    "Content-Type", "Cache-Control", "Content-Disposition", "Content-Language", "Expires"};

constexpr std::string_view kStandard = "STANDARD";
constexpr std::array<std::string_view, 15> kStorageClasses = {kStandard,
                                                              "REDUCED_REDUNDANCY",
                                                              "STANDARD_IA",
                                                              "ONEZONE_IA",
                                                              "INTELLIGENT_TIERING",
                                                              "GLACIER",
                                                              "DEEP_ARCHIVE",
                                                              "OUTPOSTS",
                                                              "GLACIER_IR",
                                                              "SNOW",
                                                              "EXPRESS_ONEZONE",
                                                              "FSX_OPENZFS",
                                                              "FSX_ONTAP",
                                                              "AWS_BACKUP_WARM",
                                                              "AWS_BACKUP_LOW_COST_WARM"};

// All Content-Encoding headers as they came but for aws-chunked, which is framing and gone by now.
std::string content_codings(const http::Headers& headers) {
  std::string out;
  for (std::string_view value : headers.all("Content-Encoding")) {
    while (!value.empty()) {
      const size_t comma = std::min(value.find(','), value.size());
      const std::string_view coding = value.substr(0, comma);
      value.remove_prefix(std::min(comma + 1, value.size()));
      if (http::iequals(trim(coding), "aws-chunked")) continue;
      if (!out.empty()) out += ",";
      out += coding;
    }
  }
  return std::string(trim(out));
}

// Repeated names are joined by a comma, as if they had been one header.
void add_user_metadata(shard::Pairs& user, std::string name, std::string_view value) {
  for (auto& [key, text] : user) {
    if (key != name) continue;
    text.append(",").append(value);
    return;
  }
  user.emplace_back(std::move(name), value);
}

}  // namespace

Outcome<shard::ObjectAttributes> attributes_of(const http::Headers& headers) {
  shard::ObjectAttributes attributes;
  for (std::string_view name : kStoredHeaders) {
    if (const auto value = headers.find(name); value.has_value() && !value->empty()) {
      attributes.headers.emplace_back(name, *value);
    }
  }
  if (std::string codings = content_codings(headers); !codings.empty()) {
    attributes.headers.emplace_back("Content-Encoding", std::move(codings));
  }
  DRUMLIN_S3_TRY(set_storage_class(headers, attributes));
  DRUMLIN_S3_TRY(set_redirect(headers, attributes));
  DRUMLIN_S3_ASSIGN(attributes.ttl_ms, ttl_of(headers));
  size_t bytes = 0;
  for (const http::Header& header : headers) {
    std::string name = lower(header.name);
    if (!name.starts_with(kUserPrefix)) continue;
    name.erase(0, kUserPrefix.size());
    bytes += name.size() + header.value.size();
    add_user_metadata(attributes.user, std::move(name), header.value);
  }
  if (bytes > kMaxUserMetadataBytes) {
    return Error(ErrorCode::kMetadataTooLarge)
        .with("Size", std::to_string(bytes))
        .with("MaxSizeAllowed", std::to_string(kMaxUserMetadataBytes));
  }
  return attributes;
}

bool can_be_header(std::string_view name, std::string_view value) {
  const auto is_token = [](char c) {
    return is_alphanumeric(c) ||
           std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
  };
  const auto is_control = [](char c) {
    return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == '\x7f';
  };
  return std::all_of(name.begin(), name.end(), is_token) &&
         std::none_of(value.begin(), value.end(), is_control);
}

Outcome<uint64_t> ttl_of(const http::Headers& headers) {
  const auto text = headers.find(kTtlHeader);
  if (!text.has_value()) return uint64_t{0};
  const uint64_t ms = parse_duration_ms(*text, 1000).value_or(0);
  if (ms >= 1 && ms <= kMaxTtlSeconds * 1000) return ms;
  return invalid_argument(
      "the time to live is a number of seconds, from 1 to 3153600000, or a duration such as 90m or "
      "7d",
      kTtlHeader, *text);
}

Check set_storage_class(const http::Headers& headers, shard::ObjectAttributes& attributes) {
  const std::string_view asked = headers.get(shard::kStorageClassHeader);
  if (!asked.empty() &&
      std::find(kStorageClasses.begin(), kStorageClasses.end(), asked) == kStorageClasses.end()) {
    return Error(ErrorCode::kInvalidStorageClass).with("StorageClassRequested", std::string(asked));
  }
  std::erase_if(attributes.headers,
                [](const auto& header) { return header.first == shard::kStorageClassHeader; });
  if (!asked.empty() && asked != kStandard) {
    attributes.headers.emplace_back(shard::kStorageClassHeader, asked);
  }
  return good();
}

Check set_redirect(const http::Headers& headers, shard::ObjectAttributes& attributes) {
  const std::string_view asked = headers.get(kRedirectHeader);
  const bool leads =
      asked.starts_with('/') || asked.starts_with("http://") || asked.starts_with("https://");
  if (!asked.empty() && !leads) return ErrorCode::kInvalidRedirectLocation;
  if (asked.size() > kMaxRedirectBytes) {
    return Error(ErrorCode::kInvalidRedirectLocation,
                 "The website redirect location must not be longer than 2048 bytes.");
  }
  std::erase_if(attributes.headers,
                [](const auto& header) { return header.first == kRedirectHeader; });
  if (!asked.empty()) attributes.headers.emplace_back(kRedirectHeader, asked);
  return good();
}

std::string_view shown_storage_class(std::string_view stored) {
  return stored.empty() ? kStandard : stored;
}

void add_checksums(const XmlNode& node, const shard::Pairs& checksums) {
  for (const auto& [name, value] : checksums) {
    if (const auto kind = checksum_kind(name)) node.text(checksum_element(*kind), value);
  }
}

std::string_view checksum_type(const shard::Pairs& checksums) {
  return checksums.front().second.find('-') == std::string::npos ? "FULL_OBJECT" : "COMPOSITE";
}

// Of a request's digest: what would be stored. The ETag stands for the bytes.
std::string content_of(const shard::ObjectAttributes& attributes,
                       const encryption::EncryptionRequest& encryption) {
  std::string out;
  Writer writer(out);
  writer.bytes(attributes.etag);
  for (const shard::Pairs* pairs :
       {&attributes.headers, &attributes.user, &attributes.checksums, &attributes.tags}) {
    // The digest of a request without tags is that of earlier releases: a retry may span an upgrade.
    if (pairs == &attributes.tags && pairs->empty()) continue;
    writer.u32(static_cast<uint32_t>(pairs->size()));
    for (const auto& [name, value] : *pairs) {
      writer.bytes(name);
      writer.bytes(value);
    }
  }
  if (attributes.ttl_ms != 0) writer.u64(attributes.ttl_ms);
  const shard::ObjectLock& lock = attributes.lock;
  if (encryption.kind || lock != shard::ObjectLock() || !attributes.acl.empty()) {
    writer.u32(encryption.kind ? 1 + static_cast<uint32_t>(*encryption.kind) : 0);
    writer.bytes(encryption.name);
    writer.bytes(encryption.customer_key);
    writer.u32(2 * static_cast<uint32_t>(lock.mode) + (lock.hold ? 1 : 0));
    writer.u64(static_cast<uint64_t>(unix_nanos(lock.until)));
    writer.bytes(attributes.acl);
  }
  return out;
}

}  // namespace drumlin::s3
