// Batches and transactions: several keys and objects in one request. Objects of S3 buckets are
// written as a PUT on the S3 port writes them. docs/KEY_VALUE.md is the manual. Every function
// yields.
#pragma once

#include "api/kv/call.h"

namespace drumlin::api {

Result<Response> post_batch(const KvCall& call);  // independent operations, each with its result
Result<Response> post_transaction(const KvCall& call);   // all or nothing
Result<Response> find_transaction(const KvCall& call);   // the outcome of a named transaction
Result<Response> list_transactions(const KvCall& call);  // for root: open ones, and lock waits

}  // namespace drumlin::api
