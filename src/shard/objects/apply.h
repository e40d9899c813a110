// Steps that all writes of objects share. Internal to apply.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "shard/command.h"
#include "shard/context.h"

namespace drumlin::shard {

using FoundObject = Boxed<ObjectRecord>;  // a record is too large to move from call to call

// Holds references into a command, and must not outlive it.
struct ObjectName {
  const std::string& bucket;
  uint64_t incarnation;
  const std::string& key;

  template <typename Command>
  static ObjectName of(const Command& command) {
    return {command.bucket, command.incarnation, command.key};
  }
};

// The body of an object, and its size.
struct Stored {
  uint64_t size = 0;
  BodyId body;
  std::optional<WallTime> modified = std::nullopt;  // of the object; else the date of this entry
  std::string_view value = {};                      // as in ObjectRecord
};
// Stores bytes of the entry: in the record if they are a small value, else as an inline body.
Stored store_inline(Context& c, const ObjectName& name, std::string_view bytes);

// How a write names and ranks the version that it adds.
struct NewVersion {
  uint64_t version = 0;
  Versioning versioning = Versioning::kNever;
  uint64_t rank = 0;                    // in a restored bucket; 0: `version` is the rank
  std::optional<WallTime> marked = {};  // of an imported version, or a restored delete marker
  std::string source_id = {};           // these two: as in ObjectRecord
  bool source_date = false;
  std::vector<std::string> skipped_at = {};  // as in RestoredVersion
  bool ages_from_now = false;  // the version before it counts as replaced now, whatever the dates

  // As ObjectRecord::id.
  uint64_t id() const {
    if (versioning != Versioning::kEnabled) return 0;
    return rank != 0 ? rank : version;
  }
};
Result<NewVersion> new_version_at(const Context& c, const std::string& bucket, uint64_t version);
// With the version of this entry.
inline Result<NewVersion> new_version(const Context& c, const std::string& bucket) {
  return new_version_at(c, bucket, c.version());
}

Result<FoundObject> read_object(const Context& c, const ObjectName& name);

// Evaluates the precondition of a write: kOk, or kNotFound or kFailedPrecondition with kCondition.
Reply judge(const Context& c, const Precondition& when, const FoundObject& found);
// Whether an existing object meets the precondition.
bool holds(const Precondition& when, const ObjectRecord& object);

// `before`: the present object of that key.
Status write_object(Context& c, const ObjectName& name, FoundObject before,
                    ObjectAttributes attributes, const Stored& stored, const NewVersion& as);
Status remove_object(Context& c, const ObjectName& name, FoundObject before, const NewVersion& as);
// Whether the present object may be changed in place, because its bucket need not keep it.
bool may_change(const ObjectRecord& object, Versioning versioning);
// Replaces the record of the present object. REQUIRES: the same body, seal and id.
void update_metadata(Context& c, const ObjectName& name, ObjectRecord before, ObjectRecord after,
                     const std::optional<NamedVersion>& named, Change::Aspect aspect);
// Deletes a body that has lost its owner.
Status release(Context& c, const Stored& bytes);

Reply reply_of(Code code, Detail detail, uint64_t version);

}  // namespace drumlin::shard
