// The routes of a second site. docs/SITES.md is the manual. Every function may yield. Internal to
// the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> get_site(const AdminCall& call);
Result<Response> follow_site(const AdminCall& call);
Result<Response> change_site(const AdminCall& call, ChangeSite::Task task);
Result<Response> list_lost_changes(const AdminCall& call);
// Its caller is the other site, which the node authenticates.
Result<Response> answer_other_site(const AdminCall& call);

}  // namespace drumlin::api
