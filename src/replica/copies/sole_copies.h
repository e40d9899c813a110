// What would be lost with one drive of this node: for the command that gives a drive up.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "replica/copies/proof.h"

namespace drumlin::replica {

// The objects with a body that is not coded, that no other drive of this node has, and for which no
// other replica confirms a copy. Named as by shard::owners_of(). The drive may be away. Yields.
// kUnavailable: a drive does not respond.
Result<std::set<std::string>> objects_only_on(const drives::DriveEntry& drive, Services& services,
                                              const Groups& groups, CopyProof& proof);

}  // namespace drumlin::replica
