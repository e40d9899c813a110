// The routes that show and change the nodes of the cluster, their drives, and erasure coding.
// docs/API.md is the manual. Every function sends a response, and yields. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

void get_cluster(const AdminCall& call);
void create_token(const AdminCall& call);
void drain_node(const AdminCall& call);
void resume_node(const AdminCall& call);
void remove_node(const AdminCall& call);
void set_replicas(const AdminCall& call);
void move_replica(const AdminCall& call);
void set_balance(const AdminCall& call);

void get_drives(const AdminCall& call);
void add_drive(const AdminCall& call);
void remove_drive(const AdminCall& call);
void get_coding(const AdminCall& call);
void change_coding(const AdminCall& call);

}  // namespace drumlin::api
