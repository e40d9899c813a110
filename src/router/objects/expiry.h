// Expiry: applies the lifecycle rules of buckets (lifecycle/rules.h). A transition only changes the
// label of a version (shard/tiers/types.h). A version that awaits replication is left alone.
//
// Every node walks the partitions that it leads, one at a time, and pauses between pages so that
// writers are not slowed down. Each delete is conditional on the version that was listed, so it
// cannot hit an object that was replaced meanwhile. Object locks, and the number of newer versions,
// are checked when the delete is applied.
//
// Times come from the log and the cluster's agreed clock, never from one node's clock.
#pragma once

#include <map>

#include "lifecycle/rules.h"
#include "observe/observer.h"
#include "replica/local_replicas.h"
#include "router/buckets/buckets.h"
#include "router/shard_client.h"

namespace drumlin::router {

class Expiry {
 public:
  // `day`: how long a day of the rules is. References outlive it.
  Expiry(Runtime& runtime, observe::Observer observer, NodeId self, ShardClient& shards,
         replica::LocalReplicas& local, Buckets& buckets, Duration day);

  // Runs until `stop` is cancelled. Call it in its own fiber.
  void run(Cancellation& stop);

  // When the object expires. nullopt: no rule applies.
  std::optional<lifecycle::Expiry> of(const shard::BucketRecord& bucket, std::string_view key,
                                      const shard::ObjectRecord& object);
  // The same for an object that has just been written.
  std::optional<lifecycle::Expiry> of_new(const shard::BucketRecord& bucket, std::string_view key,
                                          uint64_t size, const shard::ObjectAttributes& attributes,
                                          std::optional<WallTime> modified = {});
  // The same for an incomplete upload.
  std::optional<lifecycle::Expiry> of_upload(const shard::BucketRecord& bucket,
                                             std::string_view key, WallTime begun);

  WallTime now() const { return local_.cluster_time(runtime_.clock()); }
  // The first midnight after `days` days from now.
  WallTime in_days(uint32_t days) const { return lifecycle::due(now(), days, day_); }

 private:
  struct Walk;  // over one partition
  const lifecycle::Rules& rules_of(const shard::BucketRecord& bucket);
  Status walk_all(Cancellation& stop);
  Status walk(const shard::BucketRecord& bucket, uint32_t shard, Cancellation& stop);
  Status visit(Walk& walk, const shard::ListedKey& item);
  Status visit_marker(Walk& walk, const shard::ListedKey& item);
  Status visit_noncurrent(Walk& walk, const shard::ListedKey& item, WallTime replaced);
  Status move_if_due(Walk& walk, const shard::ListedKey& item, WallTime since);
  Result<bool> awaits_replication(const Walk& walk, const shard::ListedKey& item);
  Result<bool> is_due(Walk& walk, const shard::ListedKey& item);
  Result<const lifecycle::Tags*> tags_of(Walk& walk, const shard::ListedKey& item);
  Result<uint32_t> place_behind(Walk& walk, uint32_t keeps);
  Status remove(Walk& walk, const shard::ListedKey& item, std::optional<uint64_t> id, bool lonely,
                uint32_t keeps = 0);
  Result<shard::Reply> write(const Walk& walk, shard::Command command);
  Status flush(Walk& walk);
  Status end_uploads(Walk& walk, Cancellation& stop);

  Runtime& runtime_;
  const observe::Observer observer_;
  const NodeId self_;
  ShardClient& shards_;
  replica::LocalReplicas& local_;
  Buckets& buckets_;
  const Duration day_;
  struct Read {
    uint64_t epoch = 0;
    lifecycle::Rules rules;
  };
  std::map<uint64_t, Read> read_;  // by the bucket's incarnation
  observe::Counter& removed_;
};

}  // namespace drumlin::router
