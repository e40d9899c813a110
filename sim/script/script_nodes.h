// ScriptNodes: the nodes of a script's clusters by the script's numbers. Those of a standby follow
// those of the primary.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "sim/run/checked_cluster.h"

namespace drumlin::sim {

class ScriptNodes {
 public:
  struct Place {
    CheckedCluster& site;
    uint32_t node = 0;  // within that site

    Cluster& cluster() const { return site.cluster(); }
    Machine& machine() const { return cluster().machine(node); }
  };

  // The primary comes first. They must outlive this.
  explicit ScriptNodes(std::vector<CheckedCluster*> sites) : sites_(std::move(sites)) {}

  const std::vector<CheckedCluster*>& sites() const { return sites_; }
  Cluster& primary() const { return sites_.front()->cluster(); }
  bool has_standby() const { return sites_.size() > 1; }
  uint32_t size() const {
    return primary().nodes() + (has_standby() ? sites_.back()->cluster().nodes() : 0);
  }
  Place at(uint32_t number) const {
    if (number <= primary().nodes()) return {*sites_.front(), number};
    return {*sites_.back(), number - primary().nodes()};
  }
  uint32_t number_of(uint32_t site, uint32_t node) const {
    return node + (site == 0 ? 0 : primary().nodes());
  }

 private:
  std::vector<CheckedCluster*> sites_;
};

}  // namespace drumlin::sim
