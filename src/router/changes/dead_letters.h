// DeadLetters: the changes that consumer groups have set aside, in the dead-letter queue that they
// share with webhooks (store/undelivered.h).
#pragma once

#include <cstdint>
#include <string>
#include "observe/observer.h"
#include "router/shard_client.h"
#include "store/store.h"

namespace drumlin::router {

class DeadLetters {
 public:
  // References must outlive it.
  DeadLetters(Runtime& runtime, observe::Observer observer, ShardClient& shards,
              store::Store& store);

  // Idempotent. Yields.
  Status add(const shard::BucketRecord& bucket, const store::Delivery& delivery,
             const shard::Consumer& group, shard::Event event, Instant deadline);
  // The caller has checked access to the bucket. Yields.
  Result<store::UndeliveredChanges> handle(const shard::BucketRecord& bucket,
                                           const store::HandleUndelivered& request,
                                           Instant deadline);

 private:
  Status resend(const shard::BucketRecord& bucket, const std::string& consumer,
                const shard::Event& event, Instant deadline);

  Runtime& runtime_;
  const observe::Observer observer_;
  ShardClient& shards_;
  store::Store& store_;
  observe::Counter& added_;
};

}  // namespace drumlin::router
