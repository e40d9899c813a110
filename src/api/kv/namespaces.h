// The routes /v1/kv and /v1/kv/NAMESPACE. Every function of a route sends a response, and yields.
// Internal to the room.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

// The guard of the routes below /v1/kv/: validates the path, and sets the namespace and the key of
// `call`.
bool parse_kv_path(KvCall& call);
// The same for /v1/namespaces/NAME.
bool parse_namespace_path(KvCall& call);

void list_namespaces(const KvCall& call);
void show_namespace(const KvCall& call);
void create_namespace(const KvCall& call);
void delete_namespace(const KvCall& call);

}  // namespace drumlin::api
