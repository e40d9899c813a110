// What a command costs, as sentences for the operator who is about to give it.
#pragma once

#include <string>
#include <vector>

#include "drives/drive_set.h"
#include "node/node.h"
#include "placement/registry.h"

namespace drumlin::node {

// The failures that the data survives now, but not after the change. Empty: none. Yields.
std::vector<std::string> cost_of_change(Node::Parts& parts, const placement::Registry& before,
                                        const placement::Registry& after);

// The objects that are, or may be, lost if the files of this drive are given up. Empty: all can be
// rebuilt from other drives and nodes. Yields.
std::vector<std::string> cost_of_giving_up(Node::Parts& parts, const drives::DrivePtr& drive);

}  // namespace drumlin::node
