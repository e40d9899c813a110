// The last check before a stray fragment is deleted: its holder's fragment is read back.
//
// A listing shows only names and lengths. An operator adopts a former drive when fragments are
// damaged, and a holder forgets such damage at a restart, so the stray may be the only intact one.
#pragma once

#include <vector>

#include "drives/deletion.h"
#include "replica/services.h"

namespace drumlin::replica {

// kStored: the holder of the stray's slot has just given all its bytes with the right checksums.
// kUnneeded: all `replicas` say that they have no such fragment. A holder that finds damage on the
// way reports it to the leader, which rebuilds the fragment. Yields.
drives::Testimony read_back_fragment(Services& services, const std::vector<NodeId>& replicas,
                                     const drives::FileId& stray, Cancellation& stop);

}  // namespace drumlin::replica
