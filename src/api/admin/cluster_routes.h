// The routes that show and change the nodes of the cluster, their drives, and erasure coding.
// docs/API.md is the manual. Every function may yield. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> create_token(const AdminCall& call);
Result<Response> show_node(const AdminCall& call);
Result<Response> change_node(const AdminCall& call, ChangeCluster::Task task);
Result<Response> set_replicas(const AdminCall& call);
Result<Response> move_replica(const AdminCall& call);
Result<Response> set_balance(const AdminCall& call);

Result<Response> get_drives(const AdminCall& call);
Result<Response> add_drive(const AdminCall& call);
Result<Response> remove_drive(const AdminCall& call);
Result<Response> change_coding(const AdminCall& call);
Result<Response> change_packing(const AdminCall& call);

}  // namespace drumlin::api
