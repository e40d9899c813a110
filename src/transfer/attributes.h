// Attributes: what is stored with the bytes of an object or value, as the headers that write it
// again. Names are in lower case, and defaults are left out. Nothing here yields.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/time.h"
#include "http/message.h"

namespace drumlin::transfer {

using Attributes = std::map<std::string, std::string>;

inline constexpr char kTags[] = "x-amz-tagging";  // a query, sorted by name
inline constexpr char kLegalHold[] = "x-amz-object-lock-legal-hold";
inline constexpr char kLockMode[] = "x-amz-object-lock-mode";
inline constexpr char kLockDate[] = "x-amz-object-lock-retain-until-date";
inline constexpr char kEncryption[] = "x-amz-server-side-encryption";
inline constexpr char kKmsKeyId[] = "x-amz-server-side-encryption-aws-kms-key-id";
inline constexpr char kExpiry[] = "x-drumlin-expires";  // the end of a time to live

bool is_attribute(std::string_view name);
std::string value_of(const Attributes& attributes, const std::string& name);  // or empty

// From the answer to GET or HEAD, without tags. A retention that has ended is left out.
Attributes attributes_of(const http::Headers& headers, WallTime now);

// Without legal hold and retention.
Attributes without_lock(Attributes attributes);

// Equal if metadata, tags and legal hold are equal. Encryption, retention and time to live do not
// count, because they also depend on the bucket and on the time.
std::string metadata_fingerprint(const Attributes& attributes);

// False if the copy is in clear and the original is not, if only one of them has a time to live, or
// if the copy expires much earlier.
bool is_kept_alike(const Attributes& original, const Attributes& copy);

// Between the value of kTags and a Tagging document.
Result<std::string> parse_tagging(std::string_view document);
std::string tagging_document(std::string_view tags);

// An ETag without its quotes.
std::string bare_etag(std::string_view etag);

}  // namespace drumlin::transfer
