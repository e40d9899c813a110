#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "base/search.h"
#include "s3/config/acl.h"
#include "s3/config/encryption.h"
#include "s3/config/website.h"
#include "s3/object/append.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/extensions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"
#include "s3/routes.h"
#include "s3/vendor/minio_request.h"

namespace drumlin::s3 {
namespace {

bool iequals_prefix(std::string_view text, std::string_view prefix) {
  return text.size() >= prefix.size() && http::iequals(text.substr(0, prefix.size()), prefix);
}

// Headers that mean one thing only: not built.
constexpr std::array<std::string_view, 8> kRefusedPrefixes = {"x-amz-copy-source",
                                                              "x-amz-grant-",
                                                              "x-amz-object-lock-",
                                                              "x-amz-rename-source",
                                                              "x-amz-server-side-encryption",
                                                              "x-amz-tagging",
                                                              "x-amz-website-redirect-",
                                                              "x-amz-write-offset-"};

struct Tolerated {
  std::string_view name;
  std::array<std::string_view, 3> values;
};
// Headers that many clients send with the one value that changes nothing.
constexpr std::array kTolerated = {
    Tolerated{"x-amz-bucket-object-lock-enabled", {"false", "False", "FALSE"}},
    Tolerated{"x-amz-checksum-type", {"FULL_OBJECT", "FULL_OBJECT", "FULL_OBJECT"}},
    Tolerated{"x-amz-tagging", {"", "", ""}},
};

struct NamedHeader {
  std::string_view name;
  HeaderSet set;
  bool is_prefix = false;
};
// The first row that matches decides.
constexpr std::array kNamedHeaders = {
    NamedHeader{"If-Match", HeaderSet::kIfMatch},
    NamedHeader{"If-None-Match", HeaderSet::kIfNoneMatch},
    NamedHeader{"If-Modified-Since", HeaderSet::kIfModifiedSince},
    NamedHeader{"If-Unmodified-Since", HeaderSet::kIfUnmodifiedSince},
    NamedHeader{"If-Range", HeaderSet::kIfRange},
    NamedHeader{kIfMatchSize, HeaderSet::kIfMatchSizeOrTime},
    NamedHeader{kIfMatchTime, HeaderSet::kIfMatchSizeOrTime},
    NamedHeader{kWriteOffsetHeader, HeaderSet::kWriteOffset},
    NamedHeader{kTaggingHeader, HeaderSet::kObjectSettings},
    NamedHeader{kRedirectHeader, HeaderSet::kObjectSettings},
    NamedHeader{"x-amz-object-lock-", HeaderSet::kObjectSettings, true},
    NamedHeader{kCustomerPrefix, HeaderSet::kCustomerKey, true},
    NamedHeader{"x-amz-server-side-encryption", HeaderSet::kEncryptionHeaders, true},
    NamedHeader{"x-amz-copy-source", HeaderSet::kCopySource, true},
    NamedHeader{"x-amz-rename-source", HeaderSet::kRenameSource, true},
    NamedHeader{"x-amz-bucket-object-lock-enabled", HeaderSet::kBucketLock},
    NamedHeader{"x-amz-checksum-type", HeaderSet::kChecksumType},
};

bool accepts_header(Operation operation, std::string_view name) {
  const Route& route = route_of(operation);
  for (const NamedHeader& each : kNamedHeaders) {
    if (each.is_prefix ? iequals_prefix(name, each.name) : http::iequals(name, each.name)) {
      return route.accepts(each.set);
    }
  }
  return route.accepts(HeaderSet::kAclHeaders) && is_acl_header(name);
}

bool reads_object(Operation operation) {
  return operation == Operation::kGetObject || operation == Operation::kHeadObject;
}

bool is_about_encryption(std::string_view name) {
  return iequals_prefix(name, kSourcePrefix) ||
         iequals_prefix(name, "x-amz-server-side-encryption");
}

// Whether the header describes something to be stored, and the request stores nothing.
bool is_meaningless(Operation operation, std::string_view method, std::string_view name) {
  if (method == "PUT" || method == "POST") {
    if (operation != Operation::kDeleteObjects) return false;
  }
  if (is_about_encryption(name)) {
    return !reads_object(operation) && !accepts_header(operation, name);
  }
  if (http::iequals(name, kTaggingDirective)) return false;  // see s3/protocol/extensions.cpp
  return std::ranges::any_of(kRefusedPrefixes,
                             [&](std::string_view each) { return iequals_prefix(name, each); }) ||
         std::ranges::any_of(kTolerated,
                             [&](const Tolerated& each) { return http::iequals(name, each.name); });
}

// Nearly every request has these, and no table above names them.
constexpr std::array<std::string_view, 6> kCommonHeaders = {
    "host", "authorization", "x-amz-date", "x-amz-content-sha256", "content-length", "user-agent"};

Check refuse_header(Operation operation, const http::Header& header) {
  for (const std::string_view common : kCommonHeaders) {
    if (header.name.size() == common.size() && http::iequals(header.name, common)) return good();
  }
  DRUMLIN_S3_TRY(refuse_extension_header(operation, header));
  if (accepts_header(operation, header.name)) return good();
  if (http::iequals(header.name, kSourceDateHeader) ||
      http::iequals(header.name, kSourceIdHeader)) {
    const bool adds_version = operation == Operation::kPutObject ||
                              operation == Operation::kCompleteUpload ||
                              operation == Operation::kDeleteObject;
    return adds_version ? good() : Check(header_not_implemented(header.name));
  }
  if (is_about_encryption(header.name)) {
    return invalid_argument(
        std::string(header.name) + " header is not supported for this operation.", header.name,
        header.value);
  }
  // It says where the tags of a copy come from, and asks nothing of other writes.
  if (http::iequals(header.name, kTaggingDirective)) return good();
  for (const Tolerated& each : kTolerated) {
    if (!http::iequals(header.name, each.name)) continue;
    return contains(each.values, header.value) ? good()
                                               : Check(header_not_implemented(header.name));
  }
  for (std::string_view prefix : kRefusedPrefixes) {
    if (iequals_prefix(header.name, prefix)) return header_not_implemented(header.name);
  }
  const bool condition =
      iequals_prefix(header.name, "if-") || iequals_prefix(header.name, "x-amz-if-");
  if (condition) return header_not_implemented(header.name);
  // Others of ours are of answers: clients send back what they were told of an object.
  if (http::iequals(header.name, kRequestIdHeader)) {
    if (!route_of(operation).accepts(HeaderSet::kRequestId)) {
      return header_not_implemented(header.name);
    }
    if (header.value.empty()) {
      return invalid_argument("A request id cannot be empty.", kRequestIdHeader, header.value);
    }
  }
  return good();
}

}  // namespace

std::optional<http::RequestHead> without_meaningless_headers(Operation operation,
                                                             const http::RequestHead& head) {
  std::optional<http::RequestHead> out;
  for (const http::Header& header : head.headers) {
    if (!is_meaningless(operation, head.method, header.name)) continue;
    if (!out.has_value()) out = head;
    out->headers.remove(header.name);
  }
  return out;
}

Check refuse_unbuilt_headers(Operation operation, const http::Headers& headers) {
  const bool translated = is_minio_replication(headers);
  for (const http::Header& header : headers) {
    const bool of_translation =
        translated && (header.name == kSourceDateHeader || header.name == kSourceIdHeader ||
                       http::iequals(header.name, kMinioCheckHeader));
    if (!of_translation) DRUMLIN_S3_TRY(refuse_header(operation, header));
  }
  return good();
}

Error bucket_error(const Status& status, std::string_view bucket) {
  Error error = from_store(status);
  if (error.code != ErrorCode::kNoSuchBucket) return error;
  return std::move(error).with("BucketName", std::string(bucket));
}

Outcome<size_t> parse_limit(const Query& query, std::string_view name, size_t limit) {
  return parse_limit(query.find(name), name, limit);
}

Outcome<size_t> parse_limit(std::optional<std::string_view> text, std::string_view name,
                            size_t limit) {
  if (!text.has_value() || text->empty()) return limit;
  int64_t value = 0;
  const auto parsed = std::from_chars(text->data(), text->data() + text->size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != text->data() + text->size() || value < 0 ||
      value > INT32_MAX) {
    return invalid_argument(
        "Provided " + std::string(name) + " not an integer or within integer range", name, *text);
  }
  return std::min(static_cast<size_t>(value), limit);
}

}  // namespace drumlin::s3
