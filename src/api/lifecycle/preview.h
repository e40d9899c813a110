// GET /v1/lifecycle/preview: counts what a lifecycle rule would delete now, without storing the
// rule. It reads with the caller's rights. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> preview_lifecycle_rule(const AdminCall& call);

}  // namespace drumlin::api
