// GET /v1/rights: what the console should offer to the caller (auth/reach/offers.h). Internal to
// the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> show_rights(const AdminCall& call);

}  // namespace drumlin::api
