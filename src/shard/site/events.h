// The items by which a standby gets the primary's events, and learns which of them its consumers
// have acknowledged. So it can go on with their delivery at any time. Internal to the room.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "shard/consumers/types.h"
#include "shard/site/items.h"
#include "shard/state.h"

namespace drumlin::shard {

// Nothing: the event has no origin, and so no name.
std::optional<SiteItem> event_item(uint64_t incarnation, Event event);

// Nothing: all consumers are backups, which belong to one cluster.
Result<std::optional<SiteItem>> acks_item(const kv::View& view, const Keys& keys,
                                          const State& state, uint64_t incarnation,
                                          const ConsumerList& consumers);

// For a comparison: calls `add` for the items of the events that a consumer still awaits, and for
// their buckets' acknowledgements, until it returns false. Returns the `after` of the next call,
// which is above the names of all other items; empty: that was all.
Result<std::string> each_awaited_item(const kv::View& view, const Keys& keys, const State& state,
                                      const std::string& after,
                                      const std::function<Result<bool>(SiteItem)>& add);

}  // namespace drumlin::shard
