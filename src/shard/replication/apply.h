// What writes and deletes do for bucket replication (types.h). Internal to apply.
#pragma once

#include <vector>

#include "shard/objects/apply.h"
#include "shard/objects/versions.h"

namespace drumlin::shard {

// Gives a new version an empty receipt for each destination of its bucket.
void await_copies(const Context& c, const BucketRow& row, ObjectRecord& version, bool marker);

// For a version that is deleted permanently.
Status note_removal(Context& c, const ObjectName& name, const KeptVersion& version);

// It gets the time of the entry. Does nothing below the level kDoubts.
void add_doubt(Context& c, uint64_t incarnation, std::string_view remote, Doubt doubt);

// For the leader: the removals that no consumer will handle.
Result<std::vector<ForgetRemovals>> removals_to_forget(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
