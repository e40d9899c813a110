// Version ids in requests and answers, and what imports keep of their source. Internal to the room.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "s3/protocol/request.h"
#include "shard/types.h"
#include "store/version_id.h"

namespace drumlin::s3 {

inline constexpr std::string_view kVersionIdHeader = "x-amz-version-id";
// Signatures must cover headers that begin with "x-amz-", so the holder of a presigned URL cannot
// add these.
inline constexpr std::string_view kSourceDateHeader = "x-amz-drumlin-source-modified";
inline constexpr std::string_view kSourceIdHeader = "x-amz-drumlin-source-version-id";

using store::parse_version;
using store::version_text;

// Whether some version could have this id.
bool is_version_id(std::string_view text);

// The shard::ObjectRecord::id of a version. If the text is a source's id that the key does not
// have, it is an id above those of all versions. Yields. REQUIRES: is_version_id(text).
Outcome<uint64_t> find_version(store::Store& store, Instant deadline, const std::string& bucket,
                               const std::string& key, std::string_view text);

// The version that the query names, or nullopt for the current version. Yields.
Outcome<std::optional<uint64_t>> version_asked(const Context& context, const Target& target);

// The two headers above. access_for() demands the permission.
Outcome<shard::SourceVersion> source_version_of(const Context& context, const Request& request);
// For request digests. It is empty without these headers.
std::string source_version_text(const http::Headers& headers);

// The version that the answer is about, if its bucket has versions or the client has named one.
void add_version(const Request& request, const std::optional<shard::NamedVersion>& named,
                 http::Headers& headers);

// The version that a write has made. As in Amazon's examples, a "null" version is not named.
void add_new_version(const std::optional<shard::NamedVersion>& named, http::Headers& headers);

}  // namespace drumlin::s3
