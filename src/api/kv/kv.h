// KvApi serves the routes that users may call: the key-value API, changes, consumers and searches.
// It records metrics. The store authorizes each
// request, with the permission that routes.cpp names.
//
// A namespace is a bucket (shard/buckets/namespaces.h), so all requests are as linearizable as
// those of S3. docs/KEY_VALUE.md is the manual, and api/openapi the exact description.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "api/admin/call.h"
#include "api/changes/key_waiters.h"
#include "api/changes/watchers.h"
#include "api/routes.h"
#include "auth/credentials.h"
#include "observe/observer.h"
#include "observe/request_metrics.h"
#include "runtime/runtime.h"

namespace drumlin::api {

class KvApi {
 public:
  // `services` must outlive the object.
  explicit KvApi(const Services& services);

  // Sends a response, unless `who` is null: then the handler has refused the request. REQUIRES: the
  // function of the route takes a KvCall. Yields.
  void handle(const RouteCall& request, const RouteMatch& match, auth::Principal* who,
              RequestNote& note);

 private:
  std::string_view serve(const RouteCall& request, const RouteMatch& match, auth::Principal who,
                         RequestNote& note);

  const Services& services_;
  const std::vector<std::string_view> operations_;  // the labels of metrics_
  observe::RequestMetrics metrics_;
  Watchers watchers_;
  KeyWaiters key_waiters_;
};

}  // namespace drumlin::api
