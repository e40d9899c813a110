// What changes of objects do to their relocations (types.h). Internal to apply.
#pragma once

#include <cstdint>

#include "shard/objects/apply.h"

namespace drumlin::shard {

// Queues the moves that bring the version's bytes to where its label says. Parts that it shares
// with another version, after an append, stay in the cluster.
Status follow_label(Context& c, const ObjectName& name, const ObjectRecord& version);

// Brings a body back that a new version extends.
Status recall(Context& c, const BodyId& body);

// For a large body that has lost its owner: retires its remote objects. Returns the number of the
// body that has its bytes in the cluster; 0: none has.
Result<uint64_t> end_relocation(Context& c, uint64_t body);
// Lets the parts follow their version's label that the entry has freed of their other owners. Call
// it after the command, when the rows of versions are complete.
Status move_unshared_parts(Context& c);

}  // namespace drumlin::shard
