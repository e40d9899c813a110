// FileLoss: the fault `rot` in its forms that strike whole files of segments/ and bodies/, as an
// interrupted copy or a careless command does, and the checker of what a node makes of that.
//
// Violations ("files"):
// - a new segment has the name of one that was taken away, whose return would overwrite it
// - a node that has started since the loss says that it lacks no file, and cannot read a value
// A node that goes on lacking files is not at rest.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class FileLoss {
 public:
  FileLoss(World& world, const Plan& plan, Cluster& cluster);
  void strike(const Fault& fault);

 private:
  struct Victim {
    std::map<std::string, std::string> away;  // the contents of segments that may return, by path
    std::set<std::string> removed;            // whose names must not be used again
    uint64_t starts = 0;                      // of its machine at the last loss
    bool may_have_gap = false;  // in a file of the right length, which only a read finds
    bool judged = false;        // since then
  };
  void watch(uint32_t node);
  void check_values(uint32_t node, Victim& victim);
  std::string why_not_at_rest(uint32_t node) const;

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  std::map<uint32_t, Victim> victims_;
};

}  // namespace drumlin::sim
