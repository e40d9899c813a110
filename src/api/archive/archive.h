// GET /v1/archive/BUCKET: the objects of a folder as one streamed ZIP file. Internal to the room.
//
// An error is an ordinary response while nothing has been sent. Later it breaks off the response,
// so that neither HTTP clients nor readers of ZIP files take it for complete.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> get_archive(const AdminCall& call);

}  // namespace drumlin::api
