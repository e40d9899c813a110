// Doctor: asks all nodes for their views, and answers the questions that concern the whole cluster.
// All calls run on the first reactor, and yield. Each waits up to two seconds for a node that
// hangs.
#pragma once

#include <string>

#include "node/admin/status.h"
#include "node/health/bundle.h"
#include "node/health/node_view.h"

namespace drumlin::node::health {

class Doctor {
 public:
  struct Parts : LocalNode {
    const membership::LocalRegistry& registry;
    replica::ReplicaSet& replicas;
    const Monitor& monitor;
    const StatusPage& status;
    const RecentLog& recent_log;
    const bool& stopping;
  };
  explicit Doctor(const Parts& parts);

  Result<std::monostate> on(const api::GetReady& request);
  Result<schema::Health> on(const api::GetHealth& request);
  Result<schema::StopVerdict> on(const api::CanStop& request);

 private:
  // Empty: this node can stop; it is ready and has caught up.
  std::string why_not_stop();
  std::string why_not_caught_up();
  NodeView own_view(const GetView& request) const;
  NodeView view_of_earlier_release(NodeId peer, Instant deadline) const;
  NodeViews gather(const GetView& request) const;
  const NodeViews& gather_for_probe();

  const Parts parts_;
  Mutex probing_;
  uint64_t probes_ = 0;         // that have arrived
  uint64_t probes_served_ = 0;  // had arrived when `probed_` was asked for
  NodeViews probed_;
};

}  // namespace drumlin::node::health
