// Updates the versions of a key (versions.h) when it is written or deleted. Internal to apply.
#pragma once

#include <optional>

#include "shard/objects/apply.h"
#include "shard/objects/versions.h"

namespace drumlin::shard {

Result<Versioning> versioning_of(const Context& c, const std::string& bucket);

// The id of the version that a write adds. nullopt: the bucket keeps no versions.
std::optional<NamedVersion> named_by(const NewVersion& as, bool marker);

// Whether a write or a delete of the key would replace a "null" version that an object lock
// protects. Only a bucket that has lost its object lock, or is being restored, has such writes.
Result<bool> replaces_locked(const Context& c, const ObjectName& name, const FoundObject& before,
                             Versioning versioning);

// Keeps the present object `before` as a noncurrent version, or releases its body. Returns the id
// of its successor. `backdated`: the successor has an earlier date than this entry. REQUIRES: the
// caller writes or removes the row of the present object.
Result<uint64_t> displace_present(Context& c, const ObjectName& name, const FoundObject& before,
                                  const NewVersion& as, bool backdated = false);
// Gives a new version the source's id and date flag of `as`. REQUIRES: it has its own id.
void note_source(Context& c, const ObjectName& name, const NewVersion& as, ObjectRecord& object);
Result<ObjectRecord> add_marker(Context& c, const ObjectName& name, uint64_t id,
                                const NewVersion& as);

// Deletes one version permanently. The latest remaining version becomes the present object, unless
// it is a delete marker. nullopt: there is no such version.
Result<std::optional<NamedVersion>> remove_version(Context& c, const ObjectName& name, uint64_t id);

// For a standby: replaces the version `old` by one with the same id. Either may be absent. Another
// present object becomes a noncurrent version. Makes no Change.
Status replace_version(Context& c, const ObjectName& name, const std::optional<FoundVersion>& old,
                       const KeptVersion* version, bool present);

// Stores a version whose receipts or label have changed. Makes no Change.
void rewrite_version(Context& c, const ObjectName& name, const FoundVersion& found);

// Whether the key has a version or a marker of that rank.
Result<bool> has_rank(const Context& c, const ObjectName& name, uint64_t rank);

// Whether `found` is at least as far back as DeleteIf::place demands. Reads up to `place` rows.
Result<bool> has_reached_place(const Context& c, const ObjectName& name, const FoundVersion& found,
                               uint32_t place);

// Whether `found` is a delete marker and the only version of its key.
Result<bool> is_only_marker(const Context& c, const ObjectName& name,
                            const std::optional<FoundVersion>& found);

}  // namespace drumlin::shard
