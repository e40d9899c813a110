// Holds bodies for backups, and restores versions (types.h). Internal to apply.
#pragma once

#include "shard/objects/apply.h"

namespace drumlin::shard {

// For a permanently deleted version: holds its body if a backup or a standby still needs it, and
// else does as release_after_readers().
Status retire(Context& c, const ObjectName& name, const ObjectRecord& object);
// Holds a large body until the leader finds that no request reads it, and releases any other.
Status release_after_readers(Context& c, uint64_t incarnation, const ObjectRecord& object);

// How an operation with Operation::restored writes its version. nullopt: the key has it already.
Result<std::optional<NewVersion>> restored_as(Context& c, const Operation& op);
// Whether an operation with Operation::extends finds what it extends, or has nothing to do.
Result<bool> can_restore_extension(const Context& c, const Operation& op,
                                   const FoundObject& present);

}  // namespace drumlin::shard
