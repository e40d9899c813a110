// Indexes and searches, each with ?bucket=B or ?namespace=N. docs/KEY_VALUE.md is the manual.
// Every function may yield.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

Result<Response> list_indexes(const KvCall& call);
Result<Response> change_index(const KvCall& call);  // PUT declares it, DELETE removes it
Result<Response> search_objects(const KvCall& call);

}  // namespace drumlin::api
