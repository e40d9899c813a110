#include "replica/pins/older_levels/reader_timers.h"

#include <algorithm>

namespace drumlin::replica {

// A node that has not told its level has no connection to this one, and reads nothing here.
Duration ReaderTimers::delay(uint32_t shard) const {
  const auto pins = [this](NodeId node) {
    return services_.cluster.level_of(node).value_or(shard::kPins) >= shard::kPins;
  };
  const bool all_pin = groups_.at(GroupId(shard))->applier().level() >= shard::kPins &&
                       std::ranges::all_of(services_.nodes.peers(), pins);
  return all_pin ? Duration() : services_.options.reader_patience;
}

void ReaderTimers::note_read(uint32_t shard, uint64_t body, Instant now) {
  read_at_.with([&](auto& read_at) { read_at[{shard, body}] = now; });
  if (services_.watch != nullptr) services_.watch->body_read(GroupId(shard), body);
}

bool ReaderTimers::has_reader(uint32_t shard, uint64_t body) const {
  const Instant now = services_.runtime.clock().now();
  return read_at_.with([&](const auto& read_at) {
    const auto read = read_at.find({shard, body});
    return read != read_at.end() && now - read->second < services_.options.reader_patience;
  });
}

void ReaderTimers::forget_old() {
  const Instant now = services_.runtime.clock().now();
  read_at_.with([&](auto& read_at) {
    std::erase_if(read_at, [&](const auto& read) {
      return now - read.second > 2 * services_.options.reader_patience;
    });
  });
}

}  // namespace drumlin::replica
