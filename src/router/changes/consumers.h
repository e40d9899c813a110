// Consumers: delivers the changes of a bucket to the workers of its consumers (store/consumers.h).
//
// Cursors and leases are stored in the partitions, not in the node, so a worker may pull from one
// node and acknowledge at another.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "replica/local_replicas.h"
#include "router/changes/backlogs.h"
#include "router/changes/dead_letters.h"
#include "router/shard_client.h"
#include "store/consumers.h"

namespace drumlin::router {

class Consumers {
 public:
  // References outlive it.
  Consumers(Runtime& runtime, observe::Observer observer, NodeId self, ShardClient& shards,
            replica::LocalReplicas& local, store::Store& store, Backlogs& backlogs);

  // All of these yield. kAborted: the record is outdated. kUnavailable: also if a partition has not
  // reached the feature level.
  Result<store::Deliveries> pull(const shard::BucketRecord& bucket,
                                 const store::PullChanges& request, Instant deadline);
  Result<store::LeaseOutcome> ack(const shard::BucketRecord& bucket,
                                  const store::AckChanges& request, Instant deadline);
  Result<store::LeaseOutcome> extend(const shard::BucketRecord& bucket,
                                     const store::ExtendLeases& request, Instant deadline);
  Result<store::ConsumerListing> list(const shard::BucketRecord& bucket, Instant deadline);
  // Asks one partition.
  Result<shard::ReadConsumersReply> read(const shard::ReadConsumers& query, uint32_t partition,
                                         Instant deadline);

  // Sets the gauges of the lag of all consumers in the cluster. Yields.
  void measure(Instant deadline);
  void remove_gauges();

  DeadLetters& dead_letters() { return dead_letters_; }

  // As Feeds::on_news().
  void on_news(uint32_t shard);
  void stop() { stopping_.cancel(); }

 private:
  struct Share {
    uint32_t partition = 0;
    uint32_t limit = 0;
    uint64_t outwaited = 0;  // see shard::LeaseFeed
    std::optional<shard::LeaseTerms> terms = {};
    bool is_for(shard::LeaseFor purpose) const { return terms && terms->purpose == purpose; }
  };
  static std::vector<Share> share_out(std::vector<Share> candidates, size_t limit);
  bool lease_has_expired(const std::string& name,
                         const shard::ReadConsumersReply::Progress& leased);
  struct Choice {
    std::vector<Share> shares;
    Instant next_free = kNever;  // when the first lease or delay ends that holds back changes
    std::optional<WallTime> next_scan;  // see store::Deliveries
  };
  Result<Choice> choose(const shard::BucketRecord& bucket, const store::PullChanges& request,
                        Instant deadline);
  Result<store::Delivery> take(const shard::BucketRecord& bucket, const store::PullChanges& request,
                               const Share& share, Instant deadline);
  Result<store::Delivery> set_aside(const shard::BucketRecord& bucket,
                                    const shard::Consumer& consumer, store::Delivery delivery,
                                    Instant deadline);
  uint32_t shard_of(const std::string& bucket, uint32_t partition) const;
  uint64_t news_of(const shard::BucketRecord& bucket) const;

  Runtime& runtime_;
  const observe::Observer observer_;
  const NodeId self_;
  ShardClient& shards_;
  replica::LocalReplicas& local_;
  Backlogs& backlogs_;
  std::shared_ptr<const Backlogs::Declared> at_rest_;  // the gauges say 0 for all of these
  DeadLetters dead_letters_;
  Rng turns_;
  std::vector<uint64_t> news_;  // count of notifications, by shard
  WaitQueue heard_;
  std::map<std::string, Instant> resting_;  // consumers that have caught up, by bucket and name
  struct SeenLease {
    uint64_t turn = 0;
    Instant end{};
  };
  std::map<std::string, SeenLease> leases_;  // by bucket, consumer and partition
  Cancellation stopping_;
};

}  // namespace drumlin::router
