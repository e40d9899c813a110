// Consumer groups, each with ?bucket=B or ?namespace=N. docs/CHANGES.md is the manual. Every
// function of a route sends a response, and yields.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

// The guard of the routes whose first wildcard is a group: refuses an invalid name.
bool check_group(KvCall& call);

void list_consumers(const KvCall& call);  // with their lag; root may list those of all buckets
void put_consumer(const KvCall& call);    // creates a group, which gets all later changes
void delete_consumer(const KvCall& call);
void pull_group(const KvCall& call);  // changes as JSON Lines, and a receipt
void ack_group(const KvCall& call);   // acknowledges the changes of a receipt
void extend_lease(const KvCall& call);
void release_lease(const KvCall& call);  // gives the changes of a receipt back

// One page of the changes that a group has set aside.
void list_set_aside(const KvCall& call);
void resend_set_aside(const KvCall& call);
void discard_set_aside(const KvCall& call);

}  // namespace drumlin::api
