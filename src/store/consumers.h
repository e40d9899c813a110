// Requests of consumers: shard/consumers/types.h says what they are. Configure creates and deletes
// them. kNotFound: no such bucket. kFailedPrecondition: it has no such consumer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "feed/window.h"
#include "shard/consumers/types.h"
#include "store/objects.h"

namespace drumlin::store {

// What a worker needs to acknowledge changes of one partition.
struct Receipt {
  uint32_t partition = 0;
  uint64_t id = 0;  // of the consumer
  uint64_t lease = 0;
  shard::FeedCursor through;
  Duration hold{};                       // as shard::AckFeed::hold_ms
  std::string error = {};                // as shard::AckFeed::error
  bool unused = false;                   // as shard::AckFeed::unused
  std::optional<shard::Scan> scan = {};  // of a destination of bucket replication
};

// The next changes of a partition, which is leased to the caller.
struct Delivery {
  std::vector<feed::Change> changes;
  Receipt receipt;        // for all of them
  uint64_t missed = 0;    // changes before them that were removed for lack of space
  uint32_t failures = 0;  // of the first change
  // Of a group, including this delivery. Empty below feature level kKeyPrimitives.
  shard::Attempts attempts = {};
  uint64_t site_epoch = 0;  // as shard::ReadConsumersReply's
};
struct Deliveries {
  shard::BucketRecord bucket;
  std::vector<Delivery> each;  // empty: no change arrived in time
  // Set if there are no deliveries, and no partition is leased: the time at which the first Scan
  // becomes due; max: never. Only a worker of these partitions can change that.
  std::optional<WallTime> next_scan = {};
};
// Leases partitions that have changes, up to about `limit` changes in total. An unreachable
// partition does not delay the others.
struct PullChanges {
  using Answer = Deliveries;
  std::string bucket;
  std::string consumer;
  size_t limit = 1000;
  Duration lease = 30s;
  Duration wait{};
  bool led_here = false;  // only partitions that this node leads
  // If set, partitions whose Scan is due are leased too. For shard::scan_reason().
  std::optional<uint64_t> scan_salt = {};
};

struct LeaseOutcome {
  bool lost = false;  // a receipt's lease had ended
};
// Idempotent. After an error some of the receipts may have been applied. A receipt counts even if
// its lease was lost. One whose `through` is zero only gives the changes back.
struct AckChanges {
  using Answer = LeaseOutcome;
  std::string bucket;
  std::string consumer;
  uint64_t incarnation = 0;
  std::vector<Receipt> receipts;
};

// Makes the leases that are not lost last at least `lease` from now. kUnsupported: feature level.
struct ExtendLeases {
  using Answer = LeaseOutcome;
  AckChanges of;
  Duration lease{};
};

// A change that a group has set aside (undelivered.h).
struct UndeliveredChange {
  std::string id;
  feed::Change change;
  uint32_t attempts = 0;
  std::string error;  // of the last attempt; may be empty
};
struct UndeliveredChanges {
  shard::BucketRecord bucket;
  std::vector<UndeliveredChange> each;  // by id
  std::string next = {};                // `after` for the next page; empty on the last page
};
// Applies `task` to one page of what a group has set aside. A resent change is delivered to the
// group like a new one. After an error the task may be done for some of the page.
struct HandleUndelivered {
  using Answer = UndeliveredChanges;
  enum class Task : uint8_t { kList, kResend, kDiscard };
  Task task = Task::kList;
  std::string bucket;
  std::string consumer;
  std::string after = {};
  std::string id = {};  // only this change
};

// A consumer in all partitions of its bucket.
struct ConsumerState {
  std::string name;
  uint64_t lag = 0;        // changes that are not acknowledged
  Duration age{};          // of the oldest of them
  uint32_t leased = 0;     // partitions
  std::string error = {};  // of a partition whose next change has failed

  // Of a destination of bucket replication: see shard::Scan.
  uint32_t scanning = 0;   // partitions
  uint32_t resyncing = 0;  // partitions that have not completed the last request
  WallTime scan_ended{};
  uint64_t failed = 0;
  std::string failure = {};
  uint64_t copied = 0;
  uint64_t copied_bytes = 0;
};
struct ConsumerListing {
  shard::BucketRecord bucket;
  std::vector<ConsumerState> each;  // by name
  bool records_notices = true;      // all partitions do, as far as they were asked
};
struct ListConsumers {
  using Answer = ConsumerListing;
  std::string bucket;
};

// All buckets and namespaces that have consumers. For root.
struct FindConsumed {
  using Answer = BucketListing;
};

// One step of a backup or restore, encoded as backup/protocol.h says. For root.
struct BackupStep {
  using Answer = Blob;
  Blob request;
};

}  // namespace drumlin::store
