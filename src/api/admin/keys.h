// The routes of access keys. identity/key_manager.h decides who may use them.
//
//   GET    /v1/keys                 the caller's keys; ?user=NAME: that user's
//   POST   /v1/keys                 a key for the caller. 201; the only answer with its secret
//   POST   /v1/users/NAME/keys      the same for that user
//   POST   /v1/keys/KEY/update      changes the fields that the body has. 204
//   POST   /v1/keys/KEY/disable     and /enable. 204
//   POST   /v1/keys/KEY/check       whether a secret is that of the key
//   DELETE /v1/keys/KEY             204
//
// After a 500 OutcomeUnknown, look: there may be a key whose secret was lost with the answer.
#pragma once

#include "api/admin/call.h"
#include "identity/key_manager.h"

namespace drumlin::api {

// Without the secret.
schema::AccessKey describe_key(const identity::ShownKey& shown, WallTime now);

// Each may yield.
Result<Response> list_access_keys(const AdminCall& request);
Result<Response> create_key(const AdminCall& request);
Result<Response> update_key(const AdminCall& request);
Result<Response> set_key_state(const AdminCall& request, shard::UserState state);
Result<Response> check_key(const AdminCall& request);
Result<Response> delete_key(const AdminCall& request);

}  // namespace drumlin::api
