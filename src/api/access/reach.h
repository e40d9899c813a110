// Who can reach a bucket or namespace (docs/USERS.md).
//
//   GET /v1/access?bucket=B         or ?namespace=N; &after=NEXT&limit=N for further pages
//   GET /v1/access/public?prefix=P  the public ones among the buckets that the caller may list
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "api/admin/call.h"

namespace drumlin::api {

// Each may yield.
Result<Response> show_reach(const AdminCall& request);
Result<Response> list_public_buckets(const AdminCall& request);

// The names of those that are public. Yields.
std::set<std::string> public_among(Runtime& runtime, std::vector<shard::BucketRecord> buckets);
// The same of all buckets with this prefix that `access` may list.
Result<std::set<std::string>> public_buckets(const AdminCall& request, const auth::Access& access,
                                             std::string_view prefix = {});

}  // namespace drumlin::api
