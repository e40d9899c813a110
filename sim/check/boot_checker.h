// BootChecker: shards know a node's writes by its boot, so a new disk that repeats one can get the
// stored answers of the lost disk. Violation:
//
//   boots  a new disk takes part with a boot that is not above all in which earlier disks did
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class BootChecker {
 public:
  // `cluster` must outlive it, and it the last event.
  explicit BootChecker(Cluster& cluster);

 private:
  struct Disks {
    std::set<uint64_t> incarnations;
    uint64_t highest_boot = 0;
  };
  void sends(uint32_t node);

  Cluster& cluster_;
  std::map<uint32_t, Disks> disks_;  // by node
};

}  // namespace drumlin::sim
