// FlushChecker: finds a removal that comes before the flush that it depends on, even if no crash
// follows. Violation:
//
//   flushed  a node drops entries of its log, or removes files, on the word of a state that it had
//            not reached when its last complete flush began
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class FlushChecker {
 public:
  // `cluster` must outlive it, and it the last process.
  explicit FlushChecker(Cluster& cluster);

 private:
  using Indexes = std::map<GroupId, LogIndex>;
  class Store;
  Indexes applied_on(uint32_t node) const;
  void relied_on(const ReplicaEvent& event);

  Cluster& cluster_;
  std::map<uint32_t, Indexes> flushed_;  // by node, since its start
};

}  // namespace drumlin::sim
