// Feeds: serves the changes of buckets to the clients of this node that follow them
// (store/changes.h).
//
// However many clients follow a bucket, the node reads each partition once, into the bucket's Tail,
// with a fiber per partition. After each read the partition's leader notifies the node of the next
// event. Clients read the latest changes from the Tail. A client that is further behind reads from
// the partitions, so it misses nothing.
//
// Partitions record changes until a date in the bucket's configuration. The date is extended while
// a client follows, early enough that clients can stay away for `age`. A partition turns
// the date into an instant (shard/time/log_time.h), so it is also extended after the clocks have
// gone back, and whenever a partition has stopped recording.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "feed/window.h"
#include "replica/local_replicas.h"
#include "router/buckets/buckets.h"
#include "router/shard_client.h"
#include "store/changes.h"

namespace drumlin::router {

class Feeds {
 public:
  // `age`: how long followers may stay away. References outlive it.
  Feeds(Runtime& runtime, NodeId self, ShardClient& shards, replica::LocalReplicas& local,
        Buckets& buckets, Duration age);

  // Yields. kAborted: the record is outdated.
  Result<store::Changes> read(const shard::BucketRecord& bucket, const store::ReadChanges& request,
                              Instant deadline);
  // As read(), but does not extend the recording. So it also works for a deleted bucket.
  Result<store::Changes> read_recorded(const shard::BucketRecord& bucket,
                                       const store::ReadChanges& request, Instant deadline);
  // The record of a bucket that is followed here, even if it was deleted lately.
  std::optional<shard::BucketRecord> followed(uint64_t incarnation) const;
  // The leader of the shard reports a new event.
  void on_news(uint32_t shard);
  void stop() { stopping_.cancel(); }

 private:
  struct Tail;
  using TailPtr = std::shared_ptr<Tail>;
  struct Reading;

  Result<shard::BucketRecord> recorded(const shard::BucketRecord& bucket, Instant deadline);
  void renew_again(const shard::BucketRecord& bucket, Duration pause, Instant deadline);
  bool will_reach(uint32_t shard, uint32_t level) const;
  bool has_old_node() const;
  void set_marks(feed::Position& position, std::span<const feed::PartitionChanges> fetched) const;
  Result<std::vector<shard::ReadFeedReply>> ask_all(const shard::BucketRecord& bucket,
                                                    Instant deadline);
  Result<store::Changes> begin_now(const shard::BucketRecord& bucket, Instant deadline);
  Result<shard::ReadFeedReply> ask(uint32_t shard, const shard::ReadFeed& question,
                                   Instant deadline);
  Status next_changes(Reading& reading);
  void find_lost_prepares(Reading& reading);
  Status collect(Reading& reading, const std::vector<uint32_t>& partitions, size_t max);
  TailPtr tail_of(const shard::BucketRecord& bucket);
  void follow(const TailPtr& tail, uint32_t partition);
  void await_news(uint32_t shard);

  Runtime& runtime_;
  const NodeId self_;
  ShardClient& shards_;
  replica::LocalReplicas& local_;
  Buckets& buckets_;
  const Duration age_;
  std::map<uint64_t, TailPtr> tails_;          // by the bucket's incarnation
  std::vector<uint64_t> news_;                 // count of notifications, by shard
  std::map<uint64_t, Instant> renewed_again_;  // when, by the bucket's incarnation
  WaitQueue heard_;
  Mutex renewal_;
  Cancellation stopping_;
};

}  // namespace drumlin::router
