// Helpers for the operations that read an object. Internal to the room.
#pragma once

#include <optional>

#include "s3/protocol/request.h"
#include "store/store.h"

namespace drumlin::s3 {

// The response if the object is missing or a precondition ends the request: 404, 412 or 304.
std::optional<Outcome<Response>> early_answer(const Request& request, const store::GotObject& got);

// `version`: of the last delete in the object's shard.
Error no_such_key(const Request& request, uint64_t version);
// Why there is nothing to read: no such object or version, or a delete marker.
Error missing(const Request& request, const store::GotObject& got);
// For a change that has found no object, although the read after it has. `version` is as above.
Error missing_before_read(const Request& request, uint64_t version);

}  // namespace drumlin::s3
