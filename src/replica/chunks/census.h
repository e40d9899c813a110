// Census: compares the whole copies on this node with the state of their shard.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "drives/drive_set.h"
#include "replica/group.h"
#include "replica/services.h"
#include "shard/large/types.h"

namespace drumlin::replica {

struct Census {
  std::vector<uint64_t> orphans;          // bodies that are gone or coded, but have a copy
  std::vector<uint64_t> coded;            // the coded ones among them, in order
  std::vector<shard::LargeBody> lacking;  // bodies that lack chunks
  uint64_t lacking_chunks = 0;            // the number of those chunks
  std::vector<uint64_t> in_rows;          // complete bodies that have rows in the kv
  size_t drafts = 0;                      // bodies without an owner so far
  LogIndex newest;                        // the newest entry that began a body with chunks here

  // `files`: the sizes of the shard's complete copies, by body. They must be listed after the view
  // was made. Blocks for the disk; for jobs, checkers and tests.
  static Result<Census> count(const kv::View& view, const bodies::BodyStore& bodies,
                              const shard::Keys& state, LogIndex applied,
                              const std::map<uint64_t, uint64_t>& files);
  // Yields. kUnavailable: a drive does not respond. Errors of the kv. `without`: as if this drive
  // were gone.
  static Result<Census> take(Services& services, Group& group,
                             const drives::DriveEntry* without = nullptr);
};

}  // namespace drumlin::replica
