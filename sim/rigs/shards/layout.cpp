#include "sim/rigs/shards/layout.h"

#include <algorithm>

#include "shard/placement.h"

namespace drumlin::sim::routers {

void Layout::choose_names() {
  for (int n = 0; n == 0 || shard::shard_of_partition(bucket, 0, shards) != shard_of(0); ++n)
    bucket = (is_namespace ? "~bucket" : "bucket") + std::to_string(n);
  names.resize(keys);
  for (Key key = 0; key < keys; ++key) {
    for (int n = 0; n == 0 || shard::partition_of(names[key], partitions) != partition_of(key); ++n)
      names[key] = letter_of(key) + std::to_string(n);
  }
}

std::optional<Key> Layout::key_named(std::string_view name) const {
  const auto found = std::ranges::find(names, name);
  if (found == names.end()) return std::nullopt;
  return static_cast<Key>(found - names.begin());
}

}  // namespace drumlin::sim::routers
