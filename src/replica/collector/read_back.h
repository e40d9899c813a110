// The last check before a stray is deleted: the file that makes it needless is read back.
//
// A listing shows only names and lengths. An operator adopts a former drive when files are
// damaged, and a node forgets such damage at a restart, so the stray may be the only intact one.
#pragma once

#include <vector>

#include "drives/deletion.h"
#include "replica/services.h"
#include "shard/large/types.h"

namespace drumlin::replica {

// Reads the voter's whole copy. kCorrupt: it is damaged or missing. Yields.
Status read_back_copy(Services& services, NodeId voter, uint32_t shard,
                      const shard::LargeBody& body, Cancellation& stop);

// kStored: the holder of the stray's slot has just given all its bytes with the right checksums.
// kUnneeded: all `replicas` say that they have no such fragment. A holder that finds damage on the
// way reports it to the leader, which rebuilds the fragment. Yields.
drives::Testimony read_back_fragment(Services& services, const std::vector<NodeId>& replicas,
                                     const drives::FileId& stray, Cancellation& stop);

}  // namespace drumlin::replica
