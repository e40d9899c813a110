// The routes /v1/kv and /v1/kv/NAMESPACE. Routes may yield. Internal to the room.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

// The guard of the routes below /v1/kv/: validates the path, and sets the namespace and the key of
// `call`.
Status parse_kv_path(KvCall& call);
// The same for /v1/namespaces/NAME.
Status parse_namespace_path(KvCall& call);

Result<Response> list_namespaces(const KvCall& call);
Result<Response> show_namespace(const KvCall& call);
Result<Response> create_namespace(const KvCall& call);
Result<Response> delete_namespace(const KvCall& call);

}  // namespace drumlin::api
