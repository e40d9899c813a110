#include "membership/older_levels/known_disks.h"

#include <algorithm>

#include "placement/disks.h"

namespace drumlin::membership {

using placement::kBootsPerDisk;

void KnownDisks::merge(const KnownDisks& theirs) {
  for (const auto& [node, disks] : theirs.retired) {
    for (const wal::Retired& disk : disks) {
      std::vector<wal::Retired>& ours = retired[node];
      const auto same = std::ranges::find(ours, disk.incarnation, &wal::Retired::incarnation);
      if (same == ours.end()) {
        ours.push_back(disk);
      } else {
        same->boot = std::max(same->boot, disk.boot);
      }
    }
  }
  const auto is_retired = [this](const auto& each) {
    return retired.contains(each.first) &&
           std::ranges::count(retired.at(each.first), each.second.incarnation,
                              &wal::Retired::incarnation) > 0;
  };
  std::erase_if(present, is_retired);
  for (const auto& each : theirs.present) {
    if (!is_retired(each)) present.insert(each);
  }
}

void KnownDisks::forget(NodeId node) {
  present.erase(node);
  retired.erase(node);
}

// Each disk gets a range of its own. The number of retired disks chooses it, because all nodes have
// recorded these, while they may have missed every boot in the last one's range. The range before
// is for a disk that replaces one of which no record is left.
uint64_t KnownDisks::first_boot_of_new_disk(NodeId node, uint64_t met) const {
  const uint64_t lost = retired.contains(node) ? retired.at(node).size() : 0;
  return (std::max(lost, met / kBootsPerDisk) + 1) * kBootsPerDisk;
}

}  // namespace drumlin::membership
