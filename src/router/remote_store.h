// RemoteStore: the router, for a front on another reactor. Each request runs in a fiber of the
// router's reactor, while the front's fiber waits.
//
// A call between threads costs more than the smallest requests, so three are answered without one:
// memory for bodies, the cached table of users, and the time.
#pragma once

#include "router/router.h"

namespace drumlin::router {

class RemoteStore final : public store::Store {
 public:
  // `runtime`: of the front. Both outlive it.
  RemoteStore(Runtime& runtime, Router& router) : runtime_(runtime), router_(router) {}

  void tell(const store::Notice& notice) override;

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override;

 private:
  Result<store::Answer> ask_router(store::Request& request, const store::Call& call);

  Runtime& runtime_;
  Router& router_;
};

}  // namespace drumlin::router
