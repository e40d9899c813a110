// The routes of tenants, quotas and usage. docs/TENANTS.md is the manual. Every function may yield.
// Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> list_tenants(const AdminCall& call);
Result<Response> create_tenant(const AdminCall& call);
Result<Response> delete_tenant(const AdminCall& call);

// PUT changes the limits that it names, and DELETE removes all.
Result<Response> change_quota(const AdminCall& call);
// Without admin:ViewUsage, only the caller's own.
Result<Response> get_usage(const AdminCall& call);

}  // namespace drumlin::api
