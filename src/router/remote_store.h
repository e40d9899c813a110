// RemoteStore: the router, for a front on another reactor. Most requests run in a fiber of the
// router's reactor, while the front's fiber waits. The GET, PUT and DELETE of an object run on the
// front's reactor, and only their query or command goes there.
//
// A call between threads costs more than the smallest requests, so some are answered without one:
// memory for bodies, the time, and what the router would answer from its caches of users and
// buckets. ReadCached stays on the front's reactor, too, so that the bytes are in its core's cache
// when they are sent.
#pragma once

#include "router/buckets/policies.h"
#include "router/objects/requests.h"
#include "router/router.h"

namespace drumlin::router {

class RemoteStore final : public store::Store {
 public:
  // `runtime`: of the front. Both outlive it.
  RemoteStore(Runtime& runtime, Router& router);

  void tell(const store::Notice& notice) override;

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override;

 private:
  bool allowed_by_cache(const store::CheckBucket& check, const store::Call& call);
  template <typename Request>
  Result<store::Answer> route_here(store::Request& request, const store::Call& call);
  Result<store::Answer> ask_router(store::Request& request, const store::Call& call);

  Runtime& runtime_;
  Router& router_;
  Router::Parts& parts_;
  Policies policies_;  // compiled for this reactor
  BucketAccess access_;
  ObjectRequests objects_;
};

}  // namespace drumlin::router
