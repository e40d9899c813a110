#include "shard/consumers/apply.h"
#include <algorithm>
#include <chrono>
#include <utility>
#include "base/search.h"
#include "shard/apply.h"
#include "shard/feed/apply.h"
#include "shard/feed/rows.h"
#include "shard/objects/apply.h"
#include "shard/replication/apply.h"
#include "shard/time/era_rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

CaptureState capture_of(const ConsumerList& list, uint64_t count) {
  CaptureState out{!list.each.empty(), count, false, 0};
  for (const Consumer& each : list.each) {
    if (each.name.starts_with(kReplicationConsumer))
      out.destinations.push_back(each.name.substr(kReplicationConsumer.size()));
    if (!each.name.starts_with(kBackupConsumer)) continue;
    out.saved = out.backed_up ? std::min(out.saved, each.saved) : each.saved;
    out.backed_up = true;
  }
  return out;
}

Result<bool> is_of_this_history(const Context& c, uint64_t lease) {
  const Era& present = c.state.era;
  if (lease == 0 || present.base == 0) return true;
  if (lease >= present.first + present.base) return lease <= c.version();
  DRUMLIN_ASSIGN(const Eras eras, read_eras(c.rows, c.keys, present, 0));
  return eras.has_version(lease, c.index());
}

// Finds the events that the lease covers, as ReadConsumers will, and counts an attempt for them.
Status count_attempt(Context& c, uint64_t incarnation, const LeaseTerms& terms,
                     Consumer& consumer) {
  const std::string rows = c.keys.events(incarnation);
  const auto cursor =
      c.rows.cursor(c.keys.event(incarnation, consumer.acked.index, 0), Keys::after_prefix(rows));
  FeedCursor through = consumer.acked;
  size_t events = 0;
  size_t bytes = 0;
  size_t wanted = 0;
  uint64_t last_wanted = 0;
  for (; cursor->valid(); cursor->next()) {
    const uint64_t index = Reader(cursor->key().substr(rows.size())).u64_be();
    if ((events >= terms.limit || bytes >= kMaxEventBytes) && index != through.index) break;
    DRUMLIN_ASSIGN(const Event event, decode_value<Event>(cursor->value(), "event"));
    if (event.serial <= consumer.acked.serial) continue;
    through = {index, event.serial};
    if (event.resent && event.resent->consumer != consumer.name) continue;
    ++events;
    bytes += cursor->value().size();
    if (!terms.group.wants(event)) continue;
    ++wanted;
    last_wanted = event.serial;
    if (terms.purpose == LeaseFor::kRetry) break;
  }
  DRUMLIN_TRY(cursor->status());
  Attempts& attempts = consumer.attempts;
  attempts.leased = through.serial;
  attempts.alone = wanted == 1 && terms.only_partition ? last_wanted : 0;
  if (wanted > 0) attempts.count(through.serial);
  if (through.serial > consumer.acked.serial) return {};
  // All unacknowledged events were removed. The lease covers them, so that a worker is told.
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(terms.bucket));
  if (row && row->incarnation == incarnation) attempts.leased = row->capture.count;
  return {};
}

// Before the new lease replaces the old one.
Status begin_attempt(Context& c, uint64_t incarnation, const LeaseTerms& terms,
                     Consumer& consumer) {
  if (consumer.lease != 0) consumer.attempts.add_lost(consumer.lease);
  if (consumer.lease != 0 && !consumer.attempts.ranges.empty())
    consumer.error = "the lease has expired";
  if (terms.purpose != LeaseFor::kSetAside) return count_attempt(c, incarnation, terms, consumer);
  consumer.attempts.leased = consumer.attempts.alone;
  return {};
}

// A receipt names its group only by the id, and a standby or a restarted shard declares all groups
// of a bucket with one epoch. No epoch has the highest bit.
void make_id_unique(const Context& c, const ConsumerList& list, Consumer& consumer) {
  if (c.state.level < kUniqueGroupIds || !consumer.name.starts_with(kGroupConsumer)) return;
  const auto is_twin = [&](const Consumer& other) {
    return other.id == consumer.id && other.name != consumer.name &&
           other.name.starts_with(kGroupConsumer);
  };
  if (std::ranges::any_of(list.each, is_twin)) consumer.id = (uint64_t{1} << 63U) | c.version();
}

bool is_late(const Consumer& consumer, const AckFeed& ack) {
  if (ack.lease == 0 || ack.lease == consumer.lease) return false;
  return ack.through.serial > consumer.acked.serial || consumer.attempts.has_lost(ack.lease);
}

}  // namespace

void advance_cursor(Consumer& consumer, const FeedCursor& through) {
  if (through.serial <= consumer.acked.serial) return;
  consumer.acked = through;
  consumer.failures = 0;
  consumer.error.clear();
  consumer.attempts.forget_through(through.serial);
}

Status declare_consumers(Context& c, BucketRow& row, const std::vector<std::string>& names) {
  if (names.empty() && !row.capture.consumed) return {};
  DRUMLIN_ASSIGN(ConsumerList before, read_consumers(c.rows, c.keys, row.incarnation));
  ConsumerList list{{}, before.dropped};
  for (const std::string& name : names) {
    const Consumer* const known = find_named(before.each, name);
    const FeedCursor now{c.index(), row.capture.count, c.state.era.base};
    list.each.push_back(known != nullptr ? *known : Consumer{name, row.epoch, now});
  }
  if (!row.records(c.state.time.instant)) row.feed.since = c.index();
  row.capture = capture_of(list, row.capture.count);
  // Writes look only at the bucket row to decide whether to record an event.
  DRUMLIN_CHECK_EQ(row.capture.consumed, !names.empty());
  const std::string key = c.keys.consumers(row.incarnation);
  names.empty() ? c.rows.remove(key) : c.write(key, list);
  return {};
}

Result<Reply> apply(Context& c, const LeaseFeed& lease) {
  DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c.rows, c.keys, lease.incarnation));
  Consumer* const consumer = find_named(list.each, lease.consumer);
  if (consumer == nullptr) return reply_of(Code::kNotFound, Detail::kNone, c.index());
  const auto& terms = lease.terms;
  if (terms && terms->purpose != consumer->attempts.next(terms->group.max_attempts))
    return reply_of(Code::kFailedPrecondition, Detail::kNone, c.index());
  // The delay before a retry does not apply to an event that gets none.
  if (terms && terms->purpose == LeaseFor::kSetAside && consumer->lease == 0)
    consumer->leased_until = {};
  if (consumer->leased_until > c.state.time.instant && lease.expired_turn != consumer->turn) {
    return reply_of(Code::kFailedPrecondition, Detail::kNone, c.index());
  }
  if (consumer->lease != 0) probe(c.probes, "consumer.lease_expired");
  if (consumer->lease != 0 && c.state.level >= kRechecks &&
      consumer->name.starts_with(kReplicationConsumer)) {
    consumer->scan.interrupted = true;
  }
  if (terms) DRUMLIN_TRY(begin_attempt(c, lease.incarnation, *terms, *consumer));
  consumer->lease = c.version();
  consumer->turn = c.index();
  consumer->leased_until = c.state.time.instant + std::chrono::milliseconds(lease.ms);
  make_id_unique(c, list, *consumer);
  c.write(c.keys.consumers(lease.incarnation), list);
  return reply_of(Code::kOk, Detail::kNone, c.version());
}

Result<Reply> apply(Context& c, const ExtendLease& extend) {
  DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c.rows, c.keys, extend.incarnation));
  Consumer* const consumer = find_named(list.each, extend.consumer);
  if (consumer == nullptr || consumer->id != extend.id)
    return reply_of(Code::kNotFound, Detail::kNone, c.index());
  if (extend.lease == 0 || extend.lease != consumer->lease)
    return reply_of(Code::kFailedPrecondition, Detail::kNone, c.index());
  const WallTime end = c.state.time.instant + std::chrono::milliseconds(extend.ms);
  consumer->leased_until = std::max(consumer->leased_until, end);
  // Routers that have timed the lease by their own clocks must start again.
  consumer->turn = c.index();
  c.write(c.keys.consumers(extend.incarnation), list);
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const ResendEvent& resend) {
  DRUMLIN_ASSIGN(auto row, c.bucket_row(resend.bucket));
  DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c.rows, c.keys, resend.incarnation));
  if (!row || row->incarnation != resend.incarnation ||
      find_named(list.each, resend.consumer) == nullptr) {
    return reply_of(Code::kNotFound, Detail::kNone, c.index());
  }
  Event event = resend.event;
  // Trimming and the lag of consumers rely on times that ascend.
  event.resent = Resent{resend.consumer, std::exchange(event.time, c.date())};
  if (resend.consumer.starts_with(kReplicationConsumer)) {
    add_doubt(c, resend.incarnation, resend.consumer.substr(kReplicationConsumer.size()),
              {event, /*must_check=*/true});
  }
  event.open = c.locks.oldest();
  append_event(c, resend.bucket, *row, std::move(event));
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const AckFeed& ack) {
  DRUMLIN_ASSIGN(auto row, c.bucket_row(ack.bucket));
  DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c.rows, c.keys, ack.incarnation));
  Consumer* const consumer = find_named(list.each, ack.consumer);
  if (!row || row->incarnation != ack.incarnation || consumer == nullptr ||
      consumer->id != ack.id) {
    return reply_of(Code::kNotFound, Detail::kNone, c.index());
  }
  DRUMLIN_ASSIGN(const bool leased_here, is_of_this_history(c, ack.lease));
  if (!leased_here || ack.through.serial > row->capture.count || ack.through.index > c.index()) {
    return reply_of(Code::kInvalidArgument, Detail::kNone, c.index());
  }
  if (ack.scan && ack.lease != consumer->lease)
    return reply_of(Code::kFailedPrecondition, Detail::kNone, c.index());
  if (ack.scan) consumer->scan = *ack.scan;
  const bool late = c.state.level >= kKeyPrimitives && is_late(*consumer, ack);
  const uint64_t acked = consumer->acked.serial;
  advance_cursor(*consumer, ack.through);
  consumer->saved = std::max(consumer->saved, ack.saved);
  if (ack.lease != 0 && ack.lease == consumer->lease) {
    consumer->lease = 0;
    consumer->turn = c.index();
    consumer->leased_until = c.state.time.instant + std::chrono::milliseconds(ack.hold_ms);
    consumer->error = ack.error;
    if (!ack.error.empty()) ++consumer->failures;
    if (ack.unused) consumer->attempts.uncount();
    // Its worker was told of the gap. A lease that is only returned has no cursor.
    if (ack.through.index != 0 && !ack.unused) consumer->inherited_gap = 0;
    // Wakes the workers that wait for this partition.
    c.applied.has_events = consumer->lag_at(row->capture.count) > 0;
  }
  DRUMLIN_CHECK_GE(consumer->acked.serial, acked);
  DRUMLIN_CHECK_LE(consumer->acked.serial, std::max(acked, row->capture.count));
  c.write(c.keys.consumers(ack.incarnation), list);
  if (const CaptureState now = capture_of(list, row->capture.count); now != row->capture) {
    row->capture = now;
    c.write_bucket_row(ack.bucket, *row);
  }
  return reply_of(Code::kOk, late ? Detail::kCondition : Detail::kNone, c.index());
}

}  // namespace drumlin::shard
