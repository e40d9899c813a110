// Decides by the registry whether a peer's disk may connect. Pure.
//
// Raft does not depend on this decision, because its logs name disks themselves. It keeps retired
// disks from serving a history that an operator has given up, and tells them to stop.
#pragma once

#include <cstdint>
#include <string>

#include "placement/registry.h"
#include "rpc/identity.h"

namespace drumlin::membership {

// The newer of the two registries decides. So a peer with a newer one is accepted until this node
// has got that from it, and must then be judged again. REQUIRES: the registry names disks.
rpc::Judgement judge_disk(const placement::Registry& registry, NodeId self, NodeId node,
                          uint64_t incarnation, const rpc::Standing& standing);

// Whether the registry knows the node by another disk than the one that it runs on.
bool names_other_disk(const placement::Registry& registry, NodeId node, uint64_t incarnation,
                      DiskId disk);

// The refusals by node `self`, also for the time before the registry names disks.
rpc::Judgement refuse_removed(NodeId node);
rpc::Judgement refuse_retired(NodeId self, NodeId node);
rpc::Judgement refuse_other_disk(NodeId self, NodeId node, uint64_t known, uint64_t found);
// The last sentence of a refusal.
std::string remedy_for_lost_disk(NodeId node);

}  // namespace drumlin::membership
