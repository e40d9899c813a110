// Enumerates all histories of a small cluster (small_cluster.h) that loses and replaces disks while
// nodes join and leave, breadth first. From every state the cluster must also recover.
#pragma once

#include <cstdint>
#include <string>

#include "placement/registry.h"

namespace drumlin::raft::sim {

// The search begins when founder 1 leads term 1, all founders have its first entry, and the
// registry names their disks.
struct DiskCase {
  // Where shard 0, and so the registry, is.
  enum class Catalogue : uint8_t {
    kIntact,     // another shard, which always serves
    kThisShard,  // a change of the registry needs a leader, and a restart forks the registry
    kLostToo,    // another shard, which each replacement restarts
  };
  size_t founders = 3;
  // What the operator wants. Its further nodes join, and the other founders are removed.
  placement::Replicas target;
  Catalogue catalogue = Catalogue::kIntact;
  // How often each may occur in a history, at any point and on any node.
  uint8_t wipes = 1;
  uint8_t torn_tails = 0;
  uint8_t proposals = 0;
  uint64_t last_term = 1;  // of each history, counted from the term of its restart
  // Without each of these a case has far fewer states.
  enum Freedom : uint8_t {
    kLag = 1,       // else a node has each registry as soon as it can get it
    kReturns = 2,   // else a machine is silent once the operator has given it up
    kNewDisks = 4,  // else they arrive only in the recovery from each state
  };
  unsigned freedoms = kLag | kReturns | kNewDisks;
  uint64_t max_states = 2'000'000;  // a fault may let the search go on for ever

  bool has(Freedom freedom) const { return (freedoms & freedom) != 0; }
};

struct DiskSearch {
  uint64_t states = 0;
  uint64_t transitions = 0;
  // Transitions of each kind.
  uint64_t lossless_restarts = 0;
  uint64_t accepted_losses = 0;
  uint64_t permitted_losses = 0;  // by a full election after a torn tail
  std::string failure;            // with a shortest history that leads to it. Empty: none
};

DiskSearch enumerate(const DiskCase& small);

}  // namespace drumlin::raft::sim
