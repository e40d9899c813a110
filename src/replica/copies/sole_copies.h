// What would be lost with one drive of this node: for the command that gives a drive up.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "replica/copies/proof.h"

namespace drumlin::replica {

// Of `bodies`, those that the node does not confirm, also because it does not answer. Yields.
std::vector<uint64_t> unconfirmed_by(NodeId node, CopyProof& proof, AskCopies request,
                                     std::span<const uint64_t> bodies);

struct SoleCopies {
  // With a body that is not coded, that no other drive of this node has, and for which no other
  // replica confirms a copy. Named as by shard::owners_of().
  std::set<std::string> objects;
  // Shards without a replica here that lack bodies, or do not answer, and may have strays on it.
  size_t other_shards = 0;
  // Shards with a body that has only one other confirmed copy, whose damage nothing could repair.
  size_t paired_shards = 0;
};
// The drive may be away. Yields. kUnavailable: a drive does not respond.
Result<SoleCopies> find_sole_copies(const drives::DrivePtr& drive, Services& services,
                                    const Groups& groups, CopyProof& proof);

}  // namespace drumlin::replica
