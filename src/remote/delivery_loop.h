// DeliveryLoop: brings the changes of buckets to webhooks, brokers and the destinations of bucket
// replication. Internal to the room.
//
// Each receiver of a bucket is a consumer (shard/consumers/types.h), and each node serves the
// partitions that it leads: it leases the next changes, passes them to a sink, and acknowledges
// what the sink has done. So each partition has one delivery at a time, and a slow one delays no
// other. After a failure the partition backs off exponentially.
//
// A few consumers wait in their partitions, and get each change at once. That costs a read per
// partition and second, so any others are served only after a backlog was found, within a second.
// A scan of bucket replication becomes due without any change. So such a consumer is also served
// when its scan is due, and whenever something has changed on which that time depends.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "remote/context.h"
#include "router/changes/backlogs.h"

namespace drumlin::remote {

// One leased part of a partition's changes.
struct Work {
  Context& c;
  const std::shared_ptr<const shard::BucketRecord> bucket;
  const std::string consumer;
  const EntryPtr to;
  const store::Delivery delivery;
  const uint64_t takeovers;  // as in SiteRecord, at the pull
  const Instant round_end;
  Instant lease_end;  // at the earliest. The loop extends it
  // Changes of the destination whose requests may still be on their way.
  std::vector<shard::Event> unanswered = {};

  // Fails if another node may get the partition before a request that is sent now has arrived.
  Status check_lease() const;
  // For shard::scan_reason(), without the shard's epoch.
  static uint64_t scan_salt(const Entry& to, uint64_t takeovers) {
    return to.version + (takeovers << 40U);
  }
  // Whether to begin another step. Short rounds store the progress often.
  bool has_time() const;
  uint32_t shard() const;
  // For bucket replication. Does nothing below the level kDoubts. Yields.
  Status change_doubts(std::vector<shard::Doubt> added,
                       std::vector<shard::Doubt> forgotten = {}) const;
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
  using Route = router::Backlogs::Name;
  // What a consumer has last seen, when it had no work.
  struct Rest {
    EntryPtr to;
    uint64_t incarnation = 0;  // these two: of the bucket
    uint64_t epoch = 0;
    uint64_t leadership = 0;
    WallTime next_scan;
  };
  bool may_have_a_scan(const Route& route, uint64_t leadership) const;
  void note_epoch(uint64_t site_epoch);
  Status discover();
  void start(const Route& route);
  void serve(const Route& route, const EntryPtr& to);
  Progress deliver(const std::shared_ptr<Work>& work);

  Context& c_;
  std::shared_ptr<const router::Backlogs::Declared> declared_;  // null: deliveries rest
  size_t max_waiting_ = 16;
  std::set<Route> served_;         // while a fiber runs
  std::map<Route, Rest> resting_;  // those with scans that are not served
  uint64_t site_epoch_ = 0;        // with the takeovers
  Instant former_leases_end_{};    // those of the primary before that
};

}  // namespace drumlin::remote
