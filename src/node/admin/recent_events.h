// RecentEvents: what has changed in the cluster: starts of nodes, conditions that began or ended,
// and changes of the registry. Each node keeps the latest that it has seen in memory, so a restart
// loses that node's part.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/admin/node.h"
#include "node/health/monitor.h"

namespace drumlin::node {

struct ClusterEvent {
  WallTime time;
  std::string kind;      // "started", "began", "ended" or "changed"
  std::string severity;  // as health::name_of()
  std::string text;      // a phrase, as the cause of a condition
  void fields(auto& a) { a(time, kind, severity, text); }
};
struct ClusterEvents {
  std::vector<ClusterEvent> events;  // the oldest first
  void fields(auto& a) { a(events); }
};
struct ListEvents {
  static constexpr rpc::Kind kKind{
      .number = 67, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = false};
  using Answer = ClusterEvents;
};

class RecentEvents {
 public:
  struct Parts : LocalNode {
    const std::string& version;
    const membership::LocalRegistry& registry;
    const replica::ReplicaSet& replicas;
    const health::Monitor& monitor;
  };
  explicit RecentEvents(const Parts& parts);

  // Compares the node's state with the last one, unless that is recent. Does not yield.
  void look();
  // The events of all nodes that answer. Yields.
  schema::EventList on(const api::GetEvents& request) const;

 private:
  struct OpenCondition {
    ClusterEvent began;
    bool recorded = false;
  };

  void compare_conditions(WallTime now);
  void compare_registry(WallTime now);
  void record(ClusterEvent event);

  const Parts parts_;
  Instant next_look_{};
  std::map<std::string, OpenCondition> conditions_;
  std::map<std::string, std::string> choices_;  // of the registry
  ClusterEvents own_;
};

}  // namespace drumlin::node
