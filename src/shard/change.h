// Change: what an entry did to the objects and buckets of a shard. Apply reports it, and metrics,
// usage, feeds and indexes are derived from it. Commands would not do: one may be refused, be
// answered as a retry, or change several objects.
//
// Every replica makes the same changes in the same order, and makes them again when it applies an
// entry again after a restart.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/boxed.h"
#include "shard/types.h"

namespace drumlin::shard {

struct Change {
  enum class What : uint8_t {
    kObjectWritten,    // created, or overwritten: then there is `before`
    kObjectDescribed,  // new attributes, the same body
    kObjectDeleted,
    kMarkerAdded,       // a delete marker for a key that had no object
    kVersionDeleted,    // permanently: `before` and `after` are the present object
    kVersionDescribed,  // new attributes of a noncurrent version
    kBucketCreated,
    kBucketDeleted,
  };
  // Which attributes changed, for kObjectDescribed and kVersionDescribed.
  enum class Aspect : uint8_t { kAll, kTags, kAcl, kLock };
  What what = What::kObjectWritten;
  std::string bucket;
  uint64_t incarnation = 0;    // of the bucket
  std::string key;             // empty for a change of the bucket
  uint64_t version = 0;        // of the change (time/eras.h); for a bucket, the entry's index
  Boxed<ObjectRecord> before;  // of an object
  Boxed<ObjectRecord> after;
  std::optional<NamedVersion> named = {};  // the affected version, if the bucket has versions
  Aspect aspect = Aspect::kAll;
  // The delete marker that was added, or the older version that was described.
  Boxed<ObjectRecord> kept = {};
  std::optional<BodyId> extended = {};  // `after` has the parts of this body, and one more
  std::optional<WallTime> time = {};    // at a standby: when the primary made it
};

}  // namespace drumlin::shard
