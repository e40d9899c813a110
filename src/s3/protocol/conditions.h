// Conditions of requests: those of a GET or HEAD, judged here against the object that was read (RFC
// 9110, 13.2.2), and those of writes, which travel to the object's shard and are judged there.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "http/conditions.h"
#include "http/message.h"
#include "s3/protocol/request.h"
#include "store/request_digest.h"
#include "store/store.h"

namespace drumlin::s3 {

using http::Condition;
using store::kRequestIdHeader;

inline constexpr std::string_view kIfMatchSize = "x-amz-if-match-size";
inline constexpr std::string_view kIfMatchTime = "x-amz-if-match-last-modified-time";

// kNotImplemented: If-None-Match together with If-Match.
Outcome<shard::Precondition> put_condition(const http::Headers& headers);
// kInvalidArgument: a size or date that cannot be read. The second: of an entry of DeleteObjects.
Outcome<shard::Precondition> delete_condition(const http::Headers& headers);
Outcome<shard::Precondition> delete_condition(std::optional<std::string_view> etag,
                                              std::optional<std::string_view> size,
                                              std::optional<std::string_view> modified);

// Names the write over all of the client's retries, if it has an id: store::kRequestIdHeader, or, for a
// conditional write, the SDK's amz-sdk-invocation-id. `content`: all that the write would store.
// Under the same id, anything else that is asked for is another request.
shard::RequestDigest request_digest(const Request& request, std::string_view key,
                                    const shard::Precondition& when, std::string_view content);

// The same under an id that is not a header's; not empty.
shard::RequestDigest request_digest_under(std::string_view id, const Request& request,
                                          std::string_view key, const shard::Precondition& when,
                                          std::string_view content);

// Conditions on the source of a copy or rename, in headers that begin with `prefix` ("x-amz-copy-source",
// then "-if-match" and so on). Judged as those of a GET, but "not modified" is a failure.
Check check_conditions(const http::Headers& headers, std::string_view prefix,
                       const shard::ObjectRecord& source);
// If-Modified-Since and If-Unmodified-Since of the request itself, judged the same way.
Check check_dates(const http::Headers& headers, const shard::ObjectRecord& object);

// 412, or 404 for a put that found nothing to match. `condition`: its header.
Error refused(const store::Written& written, std::string_view key, std::string_view condition);
// The same for a delete. `version_id`: as the client has named it, or empty.
Error refused_delete(const store::Written& written, std::string_view key,
                     std::string_view version_id, const shard::Precondition& when);
std::string_view condition_name(const shard::Precondition& when);
std::string_view condition_name(const store::WriteTerms& terms);

}  // namespace drumlin::s3
