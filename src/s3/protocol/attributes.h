// What a client says of an object besides its bytes. Internal to the room.
#pragma once

#include <string>

#include "http/message.h"
#include "s3/protocol/errors.h"
#include "s3/xml.h"
#include "store/store.h"

namespace drumlin::s3 {

// Content-Type and its like, the storage class, and x-amz-meta-*. kMetadataTooLarge,
// kInvalidStorageClass.
Outcome<shard::ObjectAttributes> attributes_of(const http::Headers& headers);
// Whether texts from a body are a valid HTTP header (RFC 9110, 5.1 and 5.5), and cannot inject one.
bool can_be_header(std::string_view name, std::string_view value);

// The storage class that the request names, else STANDARD, in place of what there is. Nothing but
// answers depends on it. kInvalidStorageClass.
Check set_storage_class(const http::Headers& headers, shard::ObjectAttributes& attributes);
// Where the object's page has gone, for its website, in place of what there is. kInvalidRedirectLocation.
Check set_redirect(const http::Headers& headers, shard::ObjectAttributes& attributes);
// The time to live that a request asks for, in milliseconds; 0: none. kInvalidArgument.
Outcome<uint64_t> ttl_of(const http::Headers& headers);
inline constexpr std::string_view kTtlHeader = "x-drumlin-ttl";          // seconds
inline constexpr std::string_view kExpiresHeader = "x-drumlin-expires";  // when that is over
// As listings show it.
std::string_view shown_storage_class(std::string_view stored);

// Of an object, or of one of its parts: an element for each.
void add_checksums(const XmlNode& node, const shard::Pairs& checksums);
// COMPOSITE: made of those of the parts, which the number behind it tells. REQUIRES: there is one.
std::string_view checksum_type(const shard::Pairs& checksums);

// For a request's digest: what would be stored. The ETag stands for the bytes.
std::string content_of(const shard::ObjectAttributes& attributes,
                       const encryption::EncryptionRequest& encryption);

}  // namespace drumlin::s3
