// Enumerates all histories of a small Raft group (small_group.h) whose disks lose entries while its
// members change, breadth first. From every state the group must also recover.
#pragma once

#include <cstdint>
#include <string>

#include "raft/membership.h"

namespace drumlin::raft::sim {

// The search begins when founder 1 leads term 1, and all founders have its first entry.
struct GroupCase {
  size_t nodes = 3;
  size_t founders = 3;
  Membership target;  // what the leaders move the members to
  uint64_t last_term = 2;
  // How often each may occur in a history, at any point and on any node.
  uint8_t losses = 1;  // a torn tail, a hole with or without a known end, or a replaced disk
  uint8_t proposals = 0;
};

struct GroupSearch {
  uint64_t states = 0;
  uint64_t transitions = 0;
  uint64_t permitted_losses = 0;  // transitions that end in one
  uint64_t need_operator = 0;     // states
  std::string failure;            // with a shortest history that leads to it. Empty: none
};

GroupSearch enumerate(const GroupCase& small);

}  // namespace drumlin::raft::sim
