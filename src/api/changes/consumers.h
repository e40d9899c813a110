// Consumer groups, each with ?bucket=B or ?namespace=N. docs/CHANGES.md is the manual. Every
// function of a route may yield.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

// The guard of the routes whose first wildcard is a group: refuses an invalid name.
Status check_group(KvCall& call);

Result<Response> list_consumers(const KvCall& call);  // with their lag; for root, of all buckets
// PUT creates a group, which gets all later changes. DELETE removes it.
Result<Response> change_consumer(const KvCall& call);
Result<Response> pull_group(const KvCall& original);  // changes as JSON Lines, and a receipt
Result<Response> ack_group(const KvCall& call);       // acknowledges the changes of a receipt
Result<Response> extend_lease(const KvCall& call);
Result<Response> release_lease(const KvCall& call);  // gives the changes of a receipt back

using SetAsideTask = store::HandleUndelivered::Task;
// One page of the changes that a group has set aside.
Result<Response> handle_set_aside(const KvCall& call, SetAsideTask task);

}  // namespace drumlin::api
