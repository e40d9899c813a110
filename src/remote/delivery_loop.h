// DeliveryLoop: brings the changes of buckets to webhooks, brokers and the destinations of bucket
// replication. Internal to the room.
//
// Each receiver of a bucket is a consumer (shard/consumers/types.h), and each node serves the
// partitions that it leads: it leases the next changes, passes them to a sink, and acknowledges
// what the sink has done. So each partition has one delivery at a time, and a slow one delays no
// other. After a failure the partition backs off exponentially.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "remote/context.h"

namespace drumlin::remote {

// One leased part of a partition's changes.
struct Work {
  Context& c;
  const std::shared_ptr<const shard::BucketRecord> bucket;
  const std::string consumer;
  const EntryPtr to;
  const store::Delivery delivery;
  const Instant round_end;
  Instant lease_end;  // at the earliest. The loop extends it

  // Fails if another node may get the partition before a request that is sent now has arrived.
  Status check_lease() const;
  // Whether to begin another step. Short rounds store the progress often.
  bool has_time() const;
};

struct Progress {
  size_t done = 0;  // number of delivered changes, from the first
  Status failure = {};
  std::optional<shard::Scan> scan = {};
};

// The sinks. They yield.
Progress send_events(Work& work);  // event_sink.cpp
Progress replicate(Work& work);    // replication_sink.cpp

class DeliveryLoop {
 public:
  explicit DeliveryLoop(Context& c) : c_(c) {}
  // Until the node stops.
  void run();

 private:
  using Route = std::pair<std::string, std::string>;  // bucket and consumer
  void serve(const Route& route);
  Progress deliver(const std::shared_ptr<Work>& work);

  Context& c_;
  std::set<Route> wanted_;
  std::set<Route> served_;  // while a fiber runs
};

}  // namespace drumlin::remote
