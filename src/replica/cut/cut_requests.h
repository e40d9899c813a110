// Answers the requests of cut_participant.h for all shards of a node.
#pragma once

#include "replica/group.h"

namespace drumlin::replica {

// Both references must outlive the node's server.
void serve_cut_requests(Services& services, const Groups& groups);

}  // namespace drumlin::replica
