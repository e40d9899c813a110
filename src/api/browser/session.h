// The routes that serve the console, sign a browser in and out, and make links. docs/API.md is the
// manual. Every function may yield. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> get_console(const AdminCall& call);

Result<Response> show_session(const AdminCall& call);
Result<Response> create_session(const AdminCall& call);  // with an access key and its secret
Result<Response> delete_session(const AdminCall& call);

// With an identity provider.
Result<Response> list_providers(const AdminCall& call);
Result<Response> begin_sign_in(const AdminCall& call);
Result<Response> finish_sign_in(const AdminCall& call);

// links.cpp
Result<Response> create_link(const AdminCall& call);

}  // namespace drumlin::api
