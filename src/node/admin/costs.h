// What a command costs, as sentences for the operator who is about to give it.
#pragma once

#include <string>
#include <vector>

#include "membership/reports.h"
#include "node/node.h"
#include "store/store.h"

namespace drumlin::node {

// Both calls yield.
struct Costs : LocalNode {
  // The failures that the data survives now, but not after the change. Empty: none.
  std::vector<std::string> of_change(const placement::Registry& before,
                                     const placement::Registry& after) const;
  // The objects that are, or may be, lost if the files of this drive are given up. Empty: all can
  // be rebuilt from other drives and nodes.
  std::vector<std::string> of_giving_up(const drives::DrivePtr& drive) const;

  const membership::LocalRegistry& registry;
  membership::Reports& reports;
  replica::Services& services;
  replica::ReplicaSet& replicas;
  store::Store& router;
};

}  // namespace drumlin::node
