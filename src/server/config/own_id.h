// Finds this machine in cluster.nodes by its host name. All nodes can then share one file, as the
// pods of a Kubernetes StatefulSet or the services of a Compose file do.
#pragma once

#include <string_view>
#include <vector>

#include "base/status.h"
#include "node/config/config.h"

namespace drumlin::server {

// The member whose peer has the host name `host_name`, else the one with the same first label
// ("drumlin-0" and "drumlin-0.drumlin.default.svc"); case and a trailing dot are ignored.
// kInvalidArgument, listing all names, unless exactly one member matches.
Result<NodeId> id_by_host_name(const std::vector<node::Member>& members,
                               std::string_view host_name);

}  // namespace drumlin::server
