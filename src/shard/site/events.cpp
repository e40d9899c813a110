#include "shard/site/events.h"

#include <algorithm>
#include <utility>

#include "shard/feed/rows.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

// An event from before kEventOrigins gets its place in this site's feed, which is its `sequencer`.
Result<Event> event_at(const kv::Cursor& row) {
  DRUMLIN_ASSIGN(Event event, decode_value<Event>(row.value(), "event"));
  Reader place(row.key().substr(Keys::kPrefixBytes + 1 + sizeof(uint64_t)));
  if (event.origin.version == 0) event.origin = {place.u64_be(), place.u32_be()};
  return event;
}

// If all events are acknowledged, the result has the time and the version of the last entry.
Result<Event> first_unacknowledged(const kv::View& view, const Keys& keys, const State& state,
                                   uint64_t incarnation, const FeedCursor& acked) {
  const auto cursor = view.cursor(keys.event(incarnation, acked.index, 0),
                                  Keys::after_prefix(keys.events(incarnation)));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(Event event, event_at(*cursor));
    if (event.serial > acked.serial) return event;
  }
  DRUMLIN_TRY(cursor->status());
  Event none;
  none.time = state.time.date;
  none.origin.version = state.version();
  return none;
}

FeedCursor slowest_cursor(const ConsumerList& consumers) {
  FeedCursor out{0, UINT64_MAX};
  for (const Consumer& each : consumers.each) {
    if (!each.name.starts_with(kBackupConsumer) && each.acked.serial < out.serial) out = each.acked;
  }
  return out;
}

}  // namespace

std::optional<SiteItem> event_item(uint64_t incarnation, Event event) {
  if (event.origin.version == 0) return std::nullopt;
  // These name entries and bodies of this site.
  event.image.reset();
  event.extended.reset();
  event.prepared.clear();
  event.open = 0;
  return SiteItem{.name = item_of_event(incarnation, event.origin),
                  .value = encode_value(event),
                  .time = event.time,
                  .announced = true};
}

Result<std::optional<SiteItem>> acks_item(const kv::View& view, const Keys& keys,
                                          const State& state, uint64_t incarnation,
                                          const ConsumerList& consumers) {
  AcksItem acks;
  for (const Consumer& consumer : consumers.each) {
    if (consumer.name.starts_with(kBackupConsumer)) continue;
    DRUMLIN_ASSIGN(const Event next,
                   first_unacknowledged(view, keys, state, incarnation, consumer.acked));
    acks.each.emplace_back(consumer.name, next.time);
    if (state.level >= kEventOrigins)
      acks.origins.push_back(next.origin.early ? 0 : next.origin.version);
    // ConsumerList::dropped lacks what was removed below its feature level.
    if (state.level >= kGapsAtBothSites)
      acks.gaps.push_back(consumer.lag_at(next.serial != 0 ? next.serial - 1 : consumers.dropped));
    for (const Recheck& each : consumer.scan.rechecks) {
      if (!each.sent.empty())
        acks.rechecks.emplace_back(consumer.name, Recheck{each.due, each.sent});
    }
  }
  if (acks.each.empty()) return std::optional<SiteItem>();
  return std::optional(SiteItem{.name = item_of_row(keys.consumers(incarnation)),
                                .value = encode_value(acks),
                                .time = state.time.date,
                                .announced = state.level >= kEventOrigins});
}

Result<std::string> each_awaited_item(const kv::View& view, const Keys& keys, const State& state,
                                      const std::string& after,
                                      const std::function<Result<bool>(SiteItem)>& add) {
  const std::string resume = keys.all() + after + '\0';
  const uint64_t first =
      kind_of_item(after) == ItemKind::kEvent ? Reader(after.substr(1)).u64_be() : 0;
  const auto buckets = view.cursor(keys.consumers(first), keys.consumers(UINT64_MAX));
  for (; buckets->valid(); buckets->next()) {
    const uint64_t incarnation = Reader(buckets->key().substr(Keys::kPrefixBytes + 1)).u64_be();
    DRUMLIN_ASSIGN(const auto consumers, decode_value<ConsumerList>(buckets->value(), "consumers"));
    DRUMLIN_ASSIGN(auto acks, acks_item(view, keys, state, incarnation, consumers));
    if (!acks) continue;
    DRUMLIN_ASSIGN(bool goes_on, add(std::move(*acks)));
    // No entry has the index 0, so the next call skips no event.
    if (!goes_on && incarnation != first) return item_of_row(keys.event(incarnation, 0, 0));
    const FeedCursor slowest = slowest_cursor(consumers);
    const auto events = view.cursor(std::max(resume, keys.event(incarnation, slowest.index, 0)),
                                    Keys::after_prefix(keys.events(incarnation)));
    for (; events->valid(); events->next()) {
      DRUMLIN_ASSIGN(Event event, event_at(*events));
      if (event.serial <= slowest.serial) continue;
      auto item = event_item(incarnation, std::move(event));
      if (!item) continue;
      DRUMLIN_ASSIGN(goes_on, add(std::move(*item)));
      if (!goes_on) return item_of_row(events->key());
    }
    DRUMLIN_TRY(events->status());
  }
  DRUMLIN_TRY(buckets->status());
  return std::string();
}

}  // namespace drumlin::shard
