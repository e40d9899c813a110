// KnownDisksChecker: until the registry names disks, a node refuses a wiped or replaced disk only
// by its own records. A new member that lacks them does harm much later, when it meets such a disk
// alone. This finds it at once. Violation:
//
//   admission  a new disk takes part without a record that all members had before it started
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class KnownDisksChecker {
 public:
  // Does nothing unless the plan has `older_levels`. `cluster` must outlive it, and it the last
  // event.
  KnownDisksChecker(const Plan& plan, Cluster& cluster);

 private:
  struct Record {
    uint32_t node = 0;
    uint64_t retired = 0;  // the incarnation; 0: the record only says that the node has had a disk
    auto operator<=>(const Record&) const = default;
  };
  using Records = std::set<Record>;
  struct Member {
    uint64_t incarnation = 0;
    Records records;
  };
  void look_at(uint32_t node);
  Records known_to_all_but(uint32_t node) const;
  void sends(uint32_t node);

  Cluster& cluster_;
  uint64_t messages_ = 0;
  std::set<uint64_t> incarnations_;     // that have taken part
  std::map<uint32_t, Member> members_;  // by node, as last seen while it took part
  std::map<uint32_t, Records> owed_;    // by node: what all others knew at its first start since
};

}  // namespace drumlin::sim
