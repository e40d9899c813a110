// Reports: makes this node's report, and collects those of all nodes.
#pragma once

#include <bitset>
#include <map>

#include "membership/local_node.h"
#include "membership/local_registry.h"
#include "membership/peer_disks.h"
#include "membership/survey.h"
#include "placement/size_history.h"
#include "replica/replica_set.h"

namespace drumlin::membership {

class Reports {
 public:
  struct Parts : LocalNode {
    const LocalRegistry& registry;
    const PeerDisks& peer_disks;
    replica::ReplicaSet& replicas;
    const drives::DriveSet* drives;  // null if the kv is in memory
  };
  explicit Reports(const Parts& parts);

  // Both yield.
  NodeReport own();
  Survey survey();

 private:
  struct Size {
    replica::Applier::Bytes bytes;
    Instant valid_until{};
    LogIndex applied = {};  // before it was measured
  };

  bool reads_sole_copies();

  const Parts parts_;
  uint64_t awaited_scrub_ = 0;      // its number; 0: reads_sole_copies() has begun none
  std::map<uint32_t, Size> sizes_;  // of shards
  std::map<uint32_t, placement::SizeHistory> histories_;  // of those that this node has led
  std::bitset<8> busy_;                                   // at the last reports
};

}  // namespace drumlin::membership
