// The routes of remotes. docs/REMOTES.md is the manual. Every route may yield.
#pragma once

#include "api/admin/call.h"
#include "store/remotes.h"

namespace drumlin::api {

Result<Response> list_remotes(const AdminCall& call);
Result<Response> show_remote(const AdminCall& call);
Result<Response> put_remote(const AdminCall& call);
// For the tasks that need only the name.
Result<Response> change_remote(const AdminCall& call, store::ChangeRemote::Task task);

// As in the answer of GET /v1/remotes.
std::vector<schema::Remote> describe_remotes(const store::RemoteListing& listing);

}  // namespace drumlin::api
