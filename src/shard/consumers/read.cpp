// The progress of consumers, and their next events.
#include "shard/read.h"
#include <algorithm>
#include "shard/feed/rows.h"
#include "shard/time/era_rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

// Fills `items`, `missed` and `through` with events up to the serial `last`.
Status read_events(const Source& from, const BucketRow& row, const Consumer& consumer,
                   FeedCursor after, uint64_t last, size_t limit, ReadConsumersReply& out) {
  out.through = after;
  if (after.serial >= last) return {};
  const std::string rows = from.keys.events(row.incarnation);
  const auto cursor =
      from.view.cursor(from.keys.event(row.incarnation, after.index, 0), Keys::after_prefix(rows));
  size_t bytes = 0;
  uint64_t found = 0;
  for (; cursor->valid(); cursor->next()) {
    const uint64_t index = Reader(cursor->key().substr(rows.size())).u64_be();
    const bool full = out.items.size() >= limit || bytes >= kMaxEventBytes;
    if (full && index != out.through.index) break;
    DRUMLIN_ASSIGN(Event event, decode_value<Event>(cursor->value(), "event"));
    if (event.serial <= after.serial) continue;
    if (event.serial > last) break;
    ++found;
    out.through = {index, event.serial};
    if (event.resent && event.resent->consumer != consumer.name) continue;
    bytes += cursor->value().size();
    out.items.push_back({index, std::move(event)});
  }
  DRUMLIN_TRY(cursor->status());
  if (found == 0)
    out.through = {last == row.capture.count ? from.state.applied.value() : after.index, last};
  out.missed = out.through.serial - after.serial - found;
  return {};
}

}  // namespace

Result<std::string> answer(const Source& from, const ReadConsumers& read) {
  ReadConsumersReply reply;
  DRUMLIN_ASSIGN(const Detail why, refuse_read(from, read.bucket, read.incarnation, read.epoch));
  if (why == Detail::kStaleBucket) reply.code = Code::kAborted;
  if (from.state.level < kCapture) reply.code = Code::kUnsupported;
  if (reply.code != Code::kOk) return encode_value(reply);
  const BucketRow* const cached = from.buckets.find(read.bucket);
  DRUMLIN_CHECK(cached != nullptr, "refuse_read() caches the row");
  const BucketRow& row = *cached;
  reply.counts_attempts = from.state.level >= kKeyPrimitives;
  reply.records_notices = from.state.level >= kNotices;
  if (from.state.site.has_changed_hands()) reply.site_epoch = from.state.site.epoch;
  DRUMLIN_ASSIGN(const ConsumerList list, read_consumers(from.view, from.keys, read.incarnation));
  for (const Consumer& consumer : list.each) {
    if (!read.consumer.empty() && consumer.name != read.consumer) continue;
    ReadConsumersReply::Progress progress{consumer, consumer.lag_at(row.capture.count)};
    const Duration leased = consumer.leased_until - from.state.time.instant;
    if (leased > Duration(0)) {
      progress.free_at = from.state.time.date + leased;
      progress.left_ms = static_cast<uint64_t>(to_ms(leased));
    }
    if (read.consumer.empty()) {
      ReadConsumersReply next;
      DRUMLIN_TRY(read_events(from, row, consumer, consumer.acked, row.capture.count, 1, next));
      if (!next.items.empty()) progress.oldest = next.items.front().event.time;
    } else if (read.limit > 0) {
      const FeedCursor after = read.after.value_or(consumer.acked);
      DRUMLIN_ASSIGN(reply.eras, read_eras(from.view, from.keys, from.state.era, after.index));
      const uint64_t last = read.only_leased ? std::min(consumer.attempts.leased, row.capture.count)
                                             : row.capture.count;
      DRUMLIN_TRY(
          read_events(from, row, consumer, after, last, std::min(read.limit, kMaxEvents), reply));
      if (!read.after) reply.missed += consumer.inherited_gap;
    }
    reply.consumers.push_back(std::move(progress));
  }
  return encode_value(reply);
}

Result<std::string> answer(const Source& from, const ListBacklogs& list) {
  BacklogPage page{from.state.applied.value()};
  if (page.applied == list.known) return encode_value(page);
  const std::string rows = from.keys.row("");
  const auto cursor = from.view.cursor(rows + list.after + '\0', Keys::after_prefix(rows));
  size_t bytes = 0;
  for (size_t seen = 1; cursor->valid() && page.next.empty(); cursor->next(), ++seen) {
    const std::string_view bucket = cursor->key().substr(rows.size());
    DRUMLIN_ASSIGN(const BucketRow row, decode_value<BucketRow>(cursor->value(), "bucket row"));
    const bool may_inherit_gaps = from.state.site.revision != 0;
    if (row.capture.consumed && (row.capture.count > 0 || may_inherit_gaps)) {
      DRUMLIN_ASSIGN(const ConsumerList all, read_consumers(from.view, from.keys, row.incarnation));
      for (const Consumer& consumer : all.each) {
        if (consumer.lag_at(row.capture.count) == 0) continue;
        page.consumers.emplace_back(bucket, consumer.name);
        bytes += bucket.size() + consumer.name.size();
      }
    }
    if (seen == kMaxListedBuckets || bytes >= from.max_listed_bytes) page.next = bucket;
  }
  DRUMLIN_TRY(cursor->status());
  return encode_value(page);
}

}  // namespace drumlin::shard
