// Judges the cluster from the views of its nodes. Pure. What no view shows is never taken for good.
#pragma once

#include <string>
#include <vector>

#include "node/health/facts.h"
#include "node/health/node_view.h"

namespace drumlin::node::health {

// The conditions of all nodes, one for each node that could not be checked, and one for shards
// without a leader that no node reports.
Conditions cluster_conditions(const placement::Registry& registry, const NodeViews& views);
// Whether there is one of the last kind.
bool has_unreported_outage(const placement::Registry& registry, const NodeViews& views);

// Removes the warnings that go with nodes that cannot be reached, and have no other remedy. Returns
// one for each id, with a cause that fits all of its nodes, and no effect or next step.
Conditions take_consequences(Conditions& conditions);

struct StopVerdict {
  std::vector<std::string> obstacles;  // none: the node can stop
  bool waiting_helps = true;           // false: only more copies would
};
// Whether, without `node`, each of its shards has a majority that can accept a write at once, and
// each coded body that is readable now stays so. REQUIRES: the views were asked about `node`.
StopVerdict judge_stop(const placement::Registry& registry, const NodeViews& views, NodeId node);

// What the node of `facts` still lacks of the shards in which it votes. Empty: nothing that waiting
// is sure to bring. So a full disk, a copy that is set aside, or a node or shard that is down does
// not keep a node from serving clients, who may have to make room. judge_stop() still counts these.
std::string why_behind(const Facts& facts, const NodeViews& views);

}  // namespace drumlin::node::health
