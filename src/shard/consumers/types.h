// Consumers: readers of a bucket's feed (shard/feed/types.h) whose cursors the partitions store.
//
// Consumer groups, webhooks, backups and the destinations of bucket replication are all consumers.
// The bucket's configuration declares them, so a consumer exists in all partitions or in none. A
// partition keeps each event until all of its consumers have acknowledged it, up to
// FeedLimits::consumer_bytes.
//
//   LeaseFeed --> ReadConsumers --> the worker processes the events --> AckFeed
//
// A lease keeps other workers of the same consumer away, so that the events of a key are processed
// in order. Only AckFeed moves the cursor: if a lease expires, the events are delivered again.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "shard/consumers/attempts.h"
#include "shard/features.h"
#include "shard/feed/types.h"

namespace drumlin::shard {

// A configuration item with one of these prefixes declares a consumer of the same name.
inline constexpr std::string_view kGroupConsumer = "group:";  // value: GroupSettings
inline constexpr std::string_view kBackupConsumer = "backup:";
// The first line of this item lists names of webhooks, separated by spaces (notify/rules.h). Each
// declares the consumer kWebhookConsumer + name.
inline constexpr std::string_view kNotificationItem = "notification";
inline constexpr std::string_view kWebhookConsumer = "webhook:";
// The same for remotes (replication/rules.h).
inline constexpr std::string_view kReplicationItem = "replication";
inline constexpr std::string_view kReplicationConsumer = "replication:";
inline constexpr size_t kMaxConsumers = 64;  // of a bucket, and as many backups

bool declares_consumers(std::string_view item);
std::vector<std::string> consumers_of(const BucketRecord& bucket);
// Whether the partitions may be recording events, so that commands must name their author.
bool may_record(const BucketRecord& bucket);

// The value of a group's item: the limit on attempts if there is one, "/", and the prefix.
struct GroupSettings {
  static GroupSettings parse(std::string_view value);
  std::string text() const;
  // Whether the group's workers get the event. A resent one may be from before the prefix changed.
  bool wants(const Event& event) const {
    return !event.is_notice() && (event.resent || event.key.starts_with(prefix));
  }

  std::string prefix;         // of keys
  uint32_t max_attempts = 0;  // after which an event is set aside; 0: never
  bool operator==(const GroupSettings&) const = default;
};

// The position after an event.
struct FeedCursor {
  uint64_t index = 0;   // later events have this entry index or a higher one
  uint64_t serial = 0;  // Event::serial
  uint64_t base = 0;    // of the era of `index` (eras.h); 0: not known
  bool operator==(const FeedCursor&) const = default;
  void fields(auto& a) {
    a(index, serial);
    a.added(1, base, kVersionsAfterRestore);
  }
};

// Requests for some keys have got no answer, and may still take effect after later ones.
struct Recheck {
  WallTime due{};                // by then the receiver refuses their signatures
  std::vector<Event> sent = {};  // what the requests change
  // If that is not known, or too much: the events after `after` up to the serial number `last`, and
  // any key if a scan was running.
  FeedCursor after = {};
  uint64_t last = 0;
  bool all_keys = false;
  bool operator==(const Recheck&) const = default;

  bool has_range() const { return after.serial < last; }
  void fields(auto& a) { a(due, sent, after, last, all_keys); }
};

// For a consumer that can do without events: it looks at every key of the partition when its rules
// change, after a gap in the events, and some time after a failure.
struct Scan {
  uint64_t reason = 0;                    // a digest of the rules of the last scan; 0: none began
  std::optional<std::string> after = {};  // while it runs: the last key that is done
  WallTime again{};                       // when the next one is due; zero: for no reason so far
  WallTime ended{};
  std::string resync = {};  // the last request to check all copies that was completed
  uint64_t failed = 0;      // versions, since the last scan began
  std::string failure = {};
  uint64_t copied = 0;  // these two: since the consumer was declared
  uint64_t copied_bytes = 0;
  uint64_t takeovers = 0;    // SiteRecord's, when the last scan ended
  bool interrupted = false;  // a lease has expired, and `rechecks` does not cover its work yet
  std::vector<Recheck> rechecks = {};  // the oldest first
  bool is_recheck = false;  // the running scan, or else the next, is that of Recheck::all_keys
  uint64_t site_epoch = 0;  // `rechecks` has covered the requests of the primaries before it
  WallTime doubts_due{};    // when to work on the doubts (replication/types.h); zero: none is known
  WallTime unsure_until{};  // all doubts up to this time must be checked
  bool operator==(const Scan&) const = default;

  bool has_due_recheck(WallTime now) const { return !rechecks.empty() && rechecks[0].due <= now; }
  bool has_due_doubts(WallTime now) const { return doubts_due != WallTime() && doubts_due <= now; }
  // The first time at which one of these three becomes true, for the same reason; max: none does.
  WallTime next_due() const {
    WallTime out = rechecks.empty() ? WallTime::max() : rechecks[0].due;
    for (const WallTime each : {doubts_due, again}) {
      if (each != WallTime()) out = std::min(out, each);
    }
    return out;
  }
  bool is_due(uint64_t present_reason, WallTime now) const {
    return after || reason != present_reason || (again != WallTime() && again <= now);
  }
  void fields(auto& a) {
    a(reason, after, again, ended, resync, failed, failure, copied, copied_bytes);
    a.added(1, takeovers, kFormerSites);
    a.added(2, interrupted, kRechecks);
    a.added(3, rechecks, kRechecks);
    a.added(4, is_recheck, kRechecks);
    a.added(5, site_epoch, kRechecks);
    a.added(6, doubts_due, kDoubts);
    a.added(7, unsure_until, kDoubts);
  }
};

// Stored.
struct Consumer {
  std::string name;
  // The epoch that declared it: a name can be used again. If two groups have the same, LeaseFeed
  // gives its group another.
  uint64_t id = 0;
  FeedCursor acked;
  uint64_t lease = 0;       // version of the latest LeaseFeed; 0 after its AckFeed
  WallTime leased_until{};  // by LogTime::instant
  uint64_t turn = 0;        // index of the entry that has set `leased_until`
  uint32_t failures = 0;    // of the next event
  std::string error = {};   // of the last failure
  uint64_t saved = 0;       // a backup has the bodies up to this ObjectRecord::version
  Attempts attempts = {};   // of a group
  Scan scan = {};
  // Events that it has missed at the other site, and that the serial numbers here do not show.
  uint64_t inherited_gap = 0;

  // The events up to the serial number `last` that it has not acknowledged, with the inherited gap.
  uint64_t lag_at(uint64_t last) const {
    return last - std::min(last, acked.serial) + inherited_gap;
  }
  bool needs(const Event& event) const {
    return event.serial > acked.serial ||
           std::ranges::any_of(scan.rechecks, [&](const Recheck& each) {
             return each.after.serial < event.serial && event.serial <= each.last;
           });
  }
  void fields(auto& a) {
    a(name, id, acked, lease, leased_until, turn, failures, error, saved);
    a.added(1, attempts, kKeyPrimitives);
    a.added(2, scan, kRemotes);
    a.added(3, inherited_gap, kGapsAtBothSites);
  }
};
struct ConsumerList {
  std::vector<Consumer> each;
  uint64_t dropped = 0;  // serial of the last event that was removed although a consumer needed it
  void fields(auto& a) {
    a(each);
    a.added(1, dropped, kGapsAtBothSites);
  }
};

// What a partition needs to count the attempts of a group.
struct LeaseTerms {
  std::string bucket;
  GroupSettings group;
  uint32_t limit = 0;  // as ReadConsumers::limit
  LeaseFor purpose = LeaseFor::kBatch;
  bool only_partition = false;  // of its pull
  bool operator==(const LeaseTerms&) const = default;
  void fields(auto& a) {
    a(bucket, group.prefix, group.max_attempts, limit, purpose, only_partition);
  }
};

// Reply::version names the lease. kFailedPrecondition: another lease has not expired, or
// Attempts::next() differs from the purpose. kNotFound.
struct LeaseFeed {
  static constexpr CommandTraits kTraits{"LeaseFeed",     kCapture,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t incarnation = 0;
  std::string consumer;
  uint32_t ms = 0;
  // A Consumer::turn that has expired by the sender's monotonic clock. Log time alone is not
  // enough: it stands still after the clocks were set back.
  uint64_t expired_turn = 0;
  std::optional<LeaseTerms> terms = {};
  void fields(auto& a) {
    a(incarnation, consumer, ms, expired_turn);
    a.added(1, terms, kKeyPrimitives);
  }
};

// Makes the latest lease last at least `ms` from now, even if it has expired. kFailedPrecondition:
// it is not the latest, or has been acknowledged. kNotFound: no consumer has this name and id.
struct ExtendLease {
  static constexpr CommandTraits kTraits{"ExtendLease",   kKeyPrimitives,     Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t incarnation = 0;
  std::string consumer;
  uint64_t id = 0;
  uint64_t lease = 0;
  uint32_t ms = 0;
  void fields(auto& a) { a(incarnation, consumer, id, lease, ms); }
};

// Records an event for this consumer alone: one that was set aside, or for bucket replication one
// that a former primary has given up. That one also leaves a Doubt, which no gap drops. kNotFound.
struct ResendEvent {
  static constexpr CommandTraits kTraits{"ResendEvent",    kKeyPrimitives,     Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  std::string consumer;
  Event event;
  void fields(auto& a) { a(bucket, incarnation, consumer, event); }
};

// Advances the cursor, even after the lease has expired, and ends the lease if it is the latest
// one. kNotFound: no consumer has this name and id. kInvalidArgument: no such event was recorded,
// or the lease belongs to a lost history (time/eras.h). kOk with kCondition: it came late, after
// the events were leased again.
struct AckFeed {
  static constexpr CommandTraits kTraits{"AckFeed",       kCapture,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  std::string consumer;
  uint64_t id = 0;
  uint64_t lease = 0;
  FeedCursor through;
  uint32_t hold_ms = 0;    // no new lease is granted for this time
  std::string error = {};  // why the event after `through` has failed
  uint64_t saved = 0;      // as Consumer::saved
  bool unused = false;     // no worker has got the events, so the lease was no attempt
  // Replaces Consumer::scan. With it a late acknowledgement has no effect, because the cursor must
  // not pass a gap without the scan that makes up for it.
  std::optional<Scan> scan = {};
  void fields(auto& a) {
    a(bucket, incarnation, consumer, id, lease, through, hold_ms, error, saved);
    a.added(1, unused, kKeyPrimitives);
    a.required(128, "scan", scan, kRemotes);
  }
};

// Query: the progress of one consumer or of all, and the next events of one. An entry's events are
// never split between two answers, except by `only_leased`.
struct ReadConsumers {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string consumer = {};             // empty: all, with Progress::oldest
  uint32_t limit = 0;                    // of events
  std::optional<FeedCursor> after = {};  // instead of the consumer's cursor
  uint64_t tell = 0;                     // as ReadFeed::tell; also told when a lease is returned
  bool only_leased = false;              // no events after Attempts::leased
  void fields(auto& a) {
    a(bucket, incarnation, epoch, consumer, limit, after, tell);
    a.added(1, only_leased, kKeyPrimitives);
  }
};
struct ReadConsumersReply {
  struct Progress {
    Consumer consumer;
    uint64_t lag = 0;      // events that are not acknowledged
    WallTime oldest{};     // the time of the first of them
    WallTime free_at{};    // when the lease ends, as a date; zero: not leased
    uint64_t left_ms = 0;  // of the lease, at most
    void fields(auto& a) { a(consumer, lag, oldest, free_at, left_ms); }
  };
  Code code = Code::kOk;  // kAborted: the reader's record is outdated; kUnsupported: feature level
  std::vector<Progress> consumers;
  uint64_t missed = 0;  // events before `items` that were removed for lack of space
  std::vector<ReadFeedReply::Item> items;
  FeedCursor through;            // after the missed events and the items
  Eras eras = {};                // from the cursor on, if events were asked for
  bool counts_attempts = false;  // the shard's feature level allows LeaseTerms
  // ShardSite::epoch once the sites have changed roles, else 0. Each site has its own serial
  // numbers and scans.
  uint64_t site_epoch = 0;
  bool records_notices = false;  // the shard has reached kNotices
  void fields(auto& a) {
    a(code, consumers, missed, items, through);
    a.added(1, eras.each, kVersionsAfterRestore);
    a.added(2, counts_attempts, kKeyPrimitives);
    a.added(3, site_epoch, kSites);
    a.added(4, records_notices, kNotices);
  }
};

// Query: a page of the consumers that have not acknowledged all events in this shard.
struct ListBacklogs {
  std::string after = {};  // a bucket
  uint64_t known = 0;      // if this is still the applied index, nothing is listed
  void fields(auto& a) { a(after, known); }
};
struct BacklogPage {
  uint64_t applied = 0;
  Pairs consumers = {};   // bucket and name
  std::string next = {};  // `after` of the next page; empty: this is the last
  void fields(auto& a) { a(applied, consumers, next); }
};

Result<ReadConsumersReply> decode_read_consumers_reply(std::string_view bytes);
// For an event that is set aside. kCorrupt, kUnsupported.
std::string encode_event(const Event& event);
Result<Event> decode_event(std::string_view bytes);

}  // namespace drumlin::shard
