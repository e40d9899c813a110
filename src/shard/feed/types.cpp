#include "shard/feed/types.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "base/text/text.h"
#include "shard/feed/rows.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {

std::string feed_setting(WallTime until) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(until.time_since_epoch());
  return std::to_string(seconds.count());
}

WallTime feed_until(std::string_view setting) {
  const auto seconds = static_cast<int64_t>(parse_unsigned(setting).value_or(0));
  return WallTime(std::chrono::seconds(seconds));
}

bool is_trimmed(const Event& oldest, const BucketRow& row, const ConsumerList& consumers,
                const TrimFeed& trim) {
  const bool awaited = std::any_of(consumers.each.begin(), consumers.each.end(),
                                   [&](const Consumer& each) { return each.needs(oldest); });
  // Without `consumer_bytes` the command was made before the first consumer came.
  if (awaited) return trim.consumer_bytes != 0 && row.feed.bytes > trim.consumer_bytes;
  const bool only_for_consumers = oldest.serial != 0 && !row.feed.records(oldest.time);
  return only_for_consumers || oldest.time < trim.before || row.feed.bytes > trim.max_bytes;
}

Result<std::vector<TrimFeed>> feeds_to_trim(const kv::View& view, const Keys& keys,
                                            const FeedLimits& limits, WallTime now) {
  std::vector<TrimFeed> out;
  const std::string all = keys.all_events();
  const auto events = view.cursor(all, Keys::after_prefix(all));
  if (!events->valid()) {
    DRUMLIN_TRY(events->status());
    return out;
  }
  std::map<uint64_t, std::pair<std::string, BucketRow>> known;  // by incarnation
  DRUMLIN_TRY(each_row<BucketRow>(view, keys.row(""), [&](Reader name, const BucketRow& row) {
    known[row.incarnation] = {std::string(name.rest()), row};
    return Status();
  }));
  const WallTime before = now - limits.age;
  while (events->valid()) {
    const uint64_t incarnation = Reader(events->key().substr(all.size())).u64_be();
    DRUMLIN_ASSIGN(const Event oldest, decode_value<Event>(events->value(), "event"));
    const auto bucket = known.find(incarnation);
    if (bucket == known.end()) {
      out.push_back({{}, incarnation, before, limits.bytes});
    } else {
      const auto& [name, row] = bucket->second;
      DRUMLIN_ASSIGN(const ConsumerList consumers, read_consumers(view, keys, incarnation));
      TrimFeed trim{name, incarnation, before, limits.bytes};
      if (row.capture.consumed) trim.consumer_bytes = limits.consumer_bytes;
      if (is_trimmed(oldest, row, consumers, trim)) out.push_back(std::move(trim));
    }
    events->seek(Keys::after_prefix(keys.events(incarnation)));
  }
  DRUMLIN_TRY(events->status());
  return out;
}

}  // namespace drumlin::shard
