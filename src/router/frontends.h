// FrontendRequests: handles the requests for what all frontends of a node share: users
// (store/users.h), memory, the time and bucket settings (store/front.h).
#pragma once

#include "replica/local_replicas.h"
#include "store/front.h"
#include "store/users.h"

namespace drumlin::router {

class BodyBudget;
class Buckets;
class FeatureLevels;
class Users;

// The answer to the request, for any reactor with its clock.
WallTime time_for(const store::GetTime& request, const replica::LocalReplicas& local,
                  const Clock& clock);

class FrontendRequests {
 public:
  // All references must outlive it.
  FrontendRequests(Runtime& runtime, replica::LocalReplicas& local, const FeatureLevels& levels,
                   Buckets& buckets, Users& users, BodyBudget& body_bytes)
      : runtime_(runtime),
        local_(local),
        levels_(levels),
        buckets_(buckets),
        users_(users),
        body_bytes_(body_bytes) {}

  Result<store::UserTablePtr> on(store::GetUsers& request, const store::Call& call);
  Result<store::Done> on(store::ChangeUsers& request, const store::Call& call);
  Result<store::Done> on(store::TakeMemory& request, const store::Call& call);
  Result<WallTime> on(store::GetTime& request, const store::Call& call);
  Result<store::BucketItem> on(store::GetBucketItem& request, const store::Call& call);

 private:
  Runtime& runtime_;
  replica::LocalReplicas& local_;
  const FeatureLevels& levels_;
  Buckets& buckets_;
  Users& users_;
  BodyBudget& body_bytes_;
};

}  // namespace drumlin::router
