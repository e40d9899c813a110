// The change feed of a bucket or namespace. docs/CHANGES.md is the manual. Both functions yield.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

// The changes since a cursor, as JSON Lines.
Result<Response> get_changes(const KvCall& call);
// The same as an endless stream: Server-Sent Events, or a WebSocket.
Result<Response> watch_changes(const KvCall& call);

}  // namespace drumlin::api
