// The routes for users; keys.h has those for keys. A caller sees the tenants of its TenantScope.
//
//   GET    /v1/users                all users with the names of their keys
//          ?search=S&after=NAME&limit=N   with any of these: one page, in the order of names
//   POST   /v1/users                {"name": NAME}: makes one. 201
//   GET    /v1/users/NAME
//   DELETE /v1/users/NAME           with its keys; 409 UserOwnsBuckets. 204
//   POST   /v1/users/NAME/disable   and /enable. 204
//
//   GET    /v1/policies             policies of users and groups
//   GET    /v1/policies/NAME        its text. PUT: makes or replaces it. DELETE: 409 while in use
//   GET    /v1/groups               with members and policies
//   POST   /v1/groups               {"name": NAME}: makes one. 201
//   GET    /v1/groups/NAME          DELETE: 409 while it has members
//   POST   /v1/groups/NAME/disable  and /enable. 204
//   PUT    /v1/groups/NAME/members/USER       DELETE: removes the user. 204
//   PUT    /v1/groups/NAME/policies/POLICY    DELETE: detaches the policy. 204
//   PUT    /v1/users/NAME/policies/POLICY     the same
//
// Lists are linearizable. A change is known to every node within a second of its answer.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

// Each may yield.
Result<Response> list_users(const AdminCall& request);
Result<Response> create_user(const AdminCall& request);
Result<Response> show_user(const AdminCall& request);
Result<Response> delete_user(const AdminCall& request);
Result<Response> set_user_state(const AdminCall& request, shard::UserState state);
// users_policies.cpp
// For a request that has stored `policy`, which may be empty.
Response with_warnings(Response response, std::string_view policy);
Result<Response> list_policies(const AdminCall& request);
Result<Response> show_policy(const AdminCall& request);
Result<Response> put_policy(const AdminCall& request);
Result<Response> delete_policy(const AdminCall& request);
// PUT attaches, DELETE detaches.
Result<Response> change_user_policy(const AdminCall& request);
Result<Response> change_group_policy(const AdminCall& request);
// policy_translations.cpp: a policy together with the text that it was translated from.
Result<Response> show_translation(const AdminCall& request);
Result<Response> put_translation(const AdminCall& request);
// groups.cpp
Result<Response> list_groups(const AdminCall& request);
Result<Response> create_group(const AdminCall& request);
Result<Response> show_group(const AdminCall& request);
Result<Response> delete_group(const AdminCall& request);
Result<Response> set_group_state(const AdminCall& request, shard::UserState state);
// PUT adds, DELETE removes.
Result<Response> change_membership(const AdminCall& request);
// access_check.cpp: whether a user may perform an action.
Result<Response> check_access(const AdminCall& request);

}  // namespace drumlin::api
