// A cluster's id has two halves. The first tells clusters apart. The second is its lineage: all
// clusters that started from copies of one data directory have the same. A site recognises an older
// copy of its former primary by that, even if the copy has got a new id.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace drumlin::placement {

using ClusterId = std::array<unsigned char, 16>;
inline constexpr size_t kLineageBytes = 8;

// A cluster's first id. `incarnation`: of the disk that draws it, which a copy of it has too.
// `random`, here and below: as many bytes as an id has.
inline ClusterId first_cluster_id(std::string_view random, uint64_t incarnation) {
  ClusterId id{};
  std::ranges::copy(random.substr(kLineageBytes), id.begin());
  for (size_t at = 0; at < kLineageBytes; ++at)
    id[id.size() - 1 - at] = static_cast<unsigned char>(incarnation >> (8 * at));
  return id;
}

// The id of a cluster that starts from a disk of the cluster `old`.
inline ClusterId descendant_cluster_id(std::string_view random, ClusterId old) {
  std::ranges::copy(random.substr(kLineageBytes), old.begin());
  return old;
}

// Both ids are hexadecimal.
inline bool have_same_lineage(std::string_view one, std::string_view other) {
  const auto lineage = [](std::string_view id) {
    return id.substr(id.size() - std::min(id.size(), 2 * kLineageBytes));
  };
  return lineage(one) == lineage(other);
}

}  // namespace drumlin::placement
