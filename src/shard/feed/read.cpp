#include <algorithm>

#include "shard/read.h"
#include "shard/read_value.h"
#include "shard/time/era_rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxSkippedEvents = 10'000;  // per answer, of events outside the prefix

}  // namespace

Result<std::string> answer(const Source& from, const ReadFeed& read) {
  ReadFeedReply reply;
  if (from.state.level < kChangeFeeds) {
    reply.code = Code::kUnsupported;
    return encode(reply);
  }
  const BucketRow* row = from.buckets.find(read.bucket);
  if (row == nullptr) {
    DRUMLIN_ASSIGN(const auto stored,
                   read_value<BucketRow>(from.view, from.keys.row(read.bucket), "bucket row"));
    if (stored) from.buckets.keep(read.bucket, *stored);
    row = from.buckets.find(read.bucket);
  }
  if (row == nullptr || row->incarnation != read.incarnation) {
    reply.code = Code::kAborted;
    reply.detail = Detail::kStaleBucket;
    return encode(reply);
  }
  // A reader must not begin where only consumers keep events: their acknowledgements remove them.
  const WallTime now = from.state.time.instant;
  reply.records = read.limit == 0 ? row->feed.records(now) : row->records(now);
  reply.since = row->feed.since;
  const bool deleted = row->state == RowState::kTombstone;
  if (deleted) reply.detail = Detail::kRowClosed;
  reply.through = from.state.applied.value();
  reply.open = deleted ? 0 : from.locks.oldest();
  DRUMLIN_ASSIGN(reply.eras, read_eras(from.view, from.keys, from.state.era,
                                       read.limit == 0 ? reply.through : read.after));
  if (read.limit == 0 || read.after < row->feed.since) return encode(reply);
  const std::string rows = from.keys.events(read.incarnation);
  const auto cursor = from.view.cursor(from.keys.event(read.incarnation, read.after + 1, 0),
                                       Keys::after_prefix(rows));
  const size_t max = std::min(read.limit, kMaxEvents);
  size_t bytes = 0;
  size_t passed_over = 0;
  uint64_t last = read.after;
  uint64_t open_at_last = 0;
  for (; cursor->valid(); cursor->next()) {
    const uint64_t index = Reader(cursor->key().substr(rows.size())).u64_be();
    const bool full =
        reply.items.size() >= max || bytes >= kMaxEventBytes || passed_over >= kMaxSkippedEvents;
    if (full && index != last) {
      reply.open = open_at_last;
      reply.more = true;
      reply.through = last;
      break;
    }
    last = index;
    DRUMLIN_ASSIGN(Event event, decode_value<Event>(cursor->value(), "event"));
    open_at_last = event.open;
    if (event.resent || event.is_notice() || !event.key.starts_with(read.prefix)) {
      ++passed_over;
      continue;
    }
    bytes += cursor->value().size();
    event.image.reset();
    reply.items.push_back({index, std::move(event)});
  }
  DRUMLIN_TRY(cursor->status());
  return encode(reply);
}

}  // namespace drumlin::shard
