// DiskSwaps: the faults of a plan that give a node another disk: an old copy of its own, or an
// empty one, which the others refuse unless an operator tells them to accept it.
//
// At most one node of a run is affected: if two disks have forgotten data, there may be no other
// copy. An old copy is used only if every other node has durably recorded a later position of the
// disk, because only then must it be detected (membership/peer_disks.h): positions arrive
// after some seconds, and not at dead or isolated nodes. Violation:
//
//   admission  a node on such a copy gets a message of a shard, so another node has accepted it
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class DiskSwaps {
 public:
  DiskSwaps(World& world, Cluster& cluster);

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  // Cancels pending swaps; a node that is down for one starts with its present disk.
  void end();
  // Why faults were left out, in words.
  const std::vector<std::string>& skipped() const { return skipped_; }

 private:
  struct Image {
    std::shared_ptr<const Inode> disk;
    Cluster::Life life;
  };
  void take_image(uint32_t node);
  std::string why_not(const Fault& fault) const;
  void take_down(const Fault& fault);
  void swap(uint32_t node, FaultKind kind);
  void plug_in(uint32_t node, FaultKind kind);
  bool may_swap(uint32_t node, FaultKind kind) const;
  void order_replacement(uint32_t node, uint32_t attempt);

  World& world_;
  Cluster& cluster_;
  std::map<uint32_t, Image> images_;
  std::vector<std::string> skipped_;
  bool ordered_ = false;      // the others have agreed to the new disk
  uint32_t struck_ = 0;       // the node with another disk; 0: none
  uint32_t rolled_back_ = 0;  // the same, if that is an old copy
  bool ended_ = false;
};

}  // namespace drumlin::sim
