// The routes of tenants, quotas and usage. docs/TENANTS.md is the manual. Every function sends a
// response, and yields. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

void list_tenants(const AdminCall& call);
void create_tenant(const AdminCall& call);
void delete_tenant(const AdminCall& call);

// PUT changes the limits that it names, and DELETE removes all.
void change_quota(const AdminCall& call);
// Without admin:ViewUsage, only the caller's own.
void get_usage(const AdminCall& call);

}  // namespace drumlin::api
