// The values of a namespace's changes, for `values=true`. Internal to the room.
//
// An event has a small value itself. A larger one is read from its key, if no later change has
// replaced it. Values are read and sent one at a time, so a page of any size needs little memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "api/kv/call.h"
#include "feed/window.h"
#include "schema/schema.h"

namespace drumlin::api {

// The message of the 400 for `values=true` with `bucket`.
inline constexpr std::string_view kValuesNeedNamespace =
    "values=true is for namespaces: read the objects of a bucket through the S3 API";

// Call it before any of the changes is sent. `owner`: of the namespace `bucket`. kPermissionDenied,
// with a message for the client: the caller may not read one of the values.
Status may_read_values(const KvCall& call, std::string_view bucket, uint64_t owner,
                       std::span<const feed::Change> changes);

// Adds "value", "value_base64" or "superseded" to `out`, the JSON of `changes[index]`, unless that
// is a deletion. Yields. Errors of store::GetObject.
Status add_value(const KvCall& call, const std::string& bucket,
                 std::span<const feed::Change> changes, size_t index, schema::Change& out);

}  // namespace drumlin::api
