// The routes that serve the console, sign a browser in and out, and make links. docs/API.md is the
// manual. Every function sends a response, and yields. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

void get_console(const AdminCall& call);

void show_session(const AdminCall& call);
void create_session(const AdminCall& call);  // with an access key and its secret
void delete_session(const AdminCall& call);

// With an identity provider.
void list_providers(const AdminCall& call);
void begin_sign_in(const AdminCall& call);
void finish_sign_in(const AdminCall& call);

// links.cpp
void create_link(const AdminCall& call);

}  // namespace drumlin::api
