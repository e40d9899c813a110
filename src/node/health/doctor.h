// Doctor: asks all nodes for their views, and answers the questions that concern the whole cluster.
// All calls run on the first reactor, and yield. Each waits up to two seconds for a node that hangs.
#pragma once

#include <string>

#include "node/health/node_view.h"
#include "node/node.h"
#include "runtime/sync.h"

namespace drumlin::node::health {

class Doctor {
 public:
  // `parts` must outlive it.
  explicit Doctor(Node::Parts& parts);

  // GET /v1/health; with `details`, /v1/health/bundle.
  std::string health_json(bool details);
  // GET /v1/can-stop. kNotFound: there is no such node.
  Result<std::string> can_stop_json(NodeId node);
  // For the probes of this node. Empty: it can stop; it is ready and has caught up.
  std::string why_not_stop();
  std::string why_not_caught_up();

 private:
  NodeView own_view(const GetView& request) const;
  NodeView view_of_earlier_release(NodeId peer, Instant deadline) const;
  NodeViews gather(const GetView& request) const;
  const NodeViews& gather_for_probe();

  Node::Parts& parts_;
  Mutex probing_;
  uint64_t probes_ = 0;         // that have arrived
  uint64_t probes_served_ = 0;  // had arrived when `probed_` was asked for
  NodeViews probed_;
};

}  // namespace drumlin::node::health
