// POST /v1/backup: one step of `drumlin backup` or `drumlin restore` (backup/protocol.h). For root.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

// The guard of the route: refuses all callers but root.
Status check_backup_caller(KvCall& call);
// Yields.
Result<Response> post_backup_step(const KvCall& call);

}  // namespace drumlin::api
