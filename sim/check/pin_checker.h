// PinChecker: checks that a large body stays while a request uses it (replica/pins/messages.h).
// Removing it early costs the client a 503 or a broken download, which other checkers accept during
// faults. A leader may only disregard a node that has been silent for as long as its settings say,
// and all readers if space is short. Violations:
//
//   drafts   a leader has dropped a draft that a request still writes
//   pins     a version that a request has pinned has lost its rows, or a reader finds its body gone
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "replica/pins/messages.h"
#include "router/observer.h"
#include "sim/check/applied_commands.h"

namespace drumlin::sim {

class PinChecker final : public router::RouterObserver {
 public:
  // The arguments must outlive it, and it the last process.
  PinChecker(const Plan& plan, Cluster& cluster, AppliedCommands& commands);

  void pinned(NodeId node, const std::shared_ptr<const replica::PinnedBody>& pin) override;
  void read_too_late(NodeId node, uint32_t shard, uint64_t body) override;

 private:
  struct Pin {
    NodeId node;
    uint64_t boot = 0;
    bool of_draft = false;
    std::weak_ptr<const replica::PinnedBody> body;
  };
  struct Shard {
    bool holds_bodies = false;  // it has reached the level of pins
    bool had_bodies = false;    // before that
    bool ignored_readers = false;
    std::set<uint64_t> unpinned;  // drafts whose writer has not learned their number yet
    std::set<uint64_t> dropped;   // by the leader
    std::vector<Pin> pins;
  };
  void applied(const AppliedCommands::Entry& entry);
  void note_ignored(const IgnoredPins& ignored);
  void check(const Pin& pin);
  bool has_rows(const replica::PinnedBody& body);

  Cluster& cluster_;
  const bool may_lose_rows_;
  std::map<uint32_t, Shard> shards_;
  // The nodes whose pins on a body a leader was right to disregard. 0: all.
  std::set<std::pair<replica::PinnedBody, NodeId>> ignored_;
  std::set<replica::PinnedBody> drafts_;
};

}  // namespace drumlin::sim
