// GET /v1/buckets: all buckets with their owners and usage, as JSON.
//
//   ?prefix=P&after=NAME&limit=N    names that begin with P and come after NAME; N is 1 to 1000
//
// Of the caller's tenant, or of all. `truncated`: more buckets follow. `counted` is false while
// objects from before an upgrade are still being counted.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "api/admin/call.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::api {

// Parses the query of `target`. Returns nullopt for an unknown parameter or an invalid limit.
std::optional<store::ListBuckets> page_of_buckets(std::string_view target);
// The display name, or empty if the user was deleted.
std::string_view owner_name(const store::UserTable& users, uint64_t owner);

Result<Response> list_buckets(const AdminCall& request);  // Yields.

}  // namespace drumlin::api
