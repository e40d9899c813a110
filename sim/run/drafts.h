// Drafts: a leader removes the draft of a large body only if its writer is gone. The client of a draft
// that is removed too early gets a 503, which other checkers excuse while there are faults.
//
//   drafts  a leader has removed a draft before timers.draft_patience_ms, though the node that
//           receives the body has not restarted
#pragma once

#include <map>
#include <utility>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class Drafts {
 public:
  // Both must outlive it.
  Drafts(World& world, Cluster& cluster);

 private:
  struct Begun {
    uint32_t node = 0;
    uint64_t boot = 0;
    Instant at{};
  };
  void applied(GroupId group, LogIndex index);

  World& world_;
  Cluster& cluster_;
  std::map<GroupId, LogIndex> judged_;  // up to this entry
  std::map<std::pair<GroupId, LogIndex>, Begun> begun_;
};

}  // namespace drumlin::sim
