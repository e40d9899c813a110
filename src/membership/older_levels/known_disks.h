// KnownDisks: which disk each node has, and which it has lost, as one node passes it on to another.
// Once the registry names disks (disks/first_disks.h), only those retired before still matter.
// Pure.
//
// Without it a node would accept the first disk that it meets under a number. After the nodes that
// know better have left, that could be a wiped disk, or one that an operator has replaced.
#pragma once

#include <map>
#include <vector>

#include "wal/superblock.h"

namespace drumlin::membership {

struct KnownDisks {
  std::map<NodeId, wal::LastSeen> present;
  std::map<NodeId, std::vector<wal::Retired>> retired;
  bool operator==(const KnownDisks&) const = default;
  void fields(auto& a) { a(present, retired); }

  // A disk that either side has retired is retired. Where both know a present disk, ours stays.
  void merge(const KnownDisks& theirs);
  void forget(NodeId node);
  // The boot counter after which a new disk of the node continues. Shards tell a node's commands
  // apart by it, so it must exceed every boot of the lost disks, also those that no remaining node
  // has met. `met`: the highest that any has.
  uint64_t first_boot_of_new_disk(NodeId node, uint64_t met) const;
};

}  // namespace drumlin::membership
