// LockSearch: finds the buckets that have a locked version in one shard, for a catalogue that may
// lack their object lock (settings.h). It takes steps, because a shard may have many versions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "kv/api/kv.h"
#include "shard/keys.h"

namespace drumlin::shard {

// Buckets are named by their incarnations.
struct LockSearch {
  std::vector<uint64_t> open;         // still to be searched, the last one first
  std::string next_row = {};          // of that one, from the class on; empty: its first row
  std::vector<uint64_t> locked = {};  // found so far
  void fields(auto& a) { a(open, next_row, locked); }
};

// Reads at most `max_rows` further rows. Blocks for the disk. Leaves out what cannot be read,
// because that must not prevent a recovery.
LockSearch search_locks(const kv::View& view, const Keys& keys, LockSearch search, size_t max_rows);

}  // namespace drumlin::shard
