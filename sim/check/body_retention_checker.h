// BodyRetentionChecker: checks the timers that stand in for pins at older feature levels
// (replica/pins/older_levels/reader_timers.h). Violations:
//
//   readers  a node with enough space removes the chunks of a body within timers.reader_patience_ms
//            of serving one
#pragma once

#include <map>
#include <tuple>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class BodyRetentionChecker {
 public:
  // `cluster` must outlive the checker, and the checker the last process.
  explicit BodyRetentionChecker(Cluster& cluster);

 private:
  // Which node used a body, in which boot, and when.
  struct Access {
    uint32_t node = 0;
    uint64_t boot = 0;
    Instant at{};
  };
  void on_event(const BodyUse& use);

  Cluster& cluster_;
  std::map<std::tuple<NodeId, GroupId, uint64_t>, Access> read_;  // the last read of each body
};

}  // namespace drumlin::sim
