// Versions: the noncurrent versions and delete markers that a bucket keeps of a key.
//
// The present object has the same row as in a bucket without versions. So versioning costs other
// buckets nothing, and a list of objects reads no noncurrent versions. These and the delete markers
// have rows of their own. If the latest version is a marker, there is no present object.
//
// A version's id is the version of the entry that made it (time/eras.h), plus
// BucketRow::rank_offset. Versions written while versioning was not enabled share the id 0, "null",
// so a key has at most one of them.
//
// An imported version can also have the id that its source gave it. A row maps that to its own id,
// which is the only one that commands use. Internal to the room.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kv/api/kv.h"
#include "shard/codec.h"
#include "shard/features.h"
#include "shard/keys.h"
#include "shard/types.h"

namespace drumlin::shard {

// Stored. A marker uses only `version`, `modified`, `id` and `rank` of `object`.
struct KeptVersion {
  ObjectRecord object;
  bool marker = false;
  // When it was replaced. Zero: at the date of its successor.
  WallTime replaced{};
  void fields(auto& a) {
    a(object, marker);
    a.added(1, replaced, kSafeExpiry);
  }
};

struct FoundVersion {
  KeptVersion version;
  // The rank in the key of its row. nullopt: it is the present object.
  std::optional<uint64_t> rank;
};

// The version of a key by its id.
Result<std::optional<FoundVersion>> find_version(const kv::View& view, const Keys& keys,
                                                 uint64_t incarnation, const std::string& key,
                                                 uint64_t id);
// The id of the version that has this ObjectRecord::source_id.
Result<std::optional<uint64_t>> find_source_id(const kv::View& view, const Keys& keys,
                                               uint64_t incarnation, const std::string& key,
                                               std::string_view source_id);
// The latest noncurrent version or delete marker.
Result<std::optional<FoundVersion>> latest_kept(const kv::View& view, const Keys& keys,
                                                uint64_t incarnation, const std::string& key);

// Verifies that a key without a present object ends in a marker, and that ids are unique. Returns
// the first violation, or an empty string. Blocks for the disk. kCorrupt, kIo.
Result<std::string> check_versions(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
