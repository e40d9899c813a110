// The counters of a shard's packs (types.h). They are part of its State, so that a write pays no
// read for them. They only choose work and inform operators: no deletion rests on them.
#pragma once

#include <cstdint>

namespace drumlin::shard {

struct PackTotals {
  uint64_t min_body_bytes = 0;  // as in Packing; 0: the shard has never packed, and all are 0
  uint64_t waiting_bodies = 0;
  uint64_t waiting_bytes = 0;
  uint64_t packs = 0;
  uint64_t pack_bytes = 0;  // with their waste
  uint64_t members = 0;
  uint64_t member_bytes = 0;
  bool operator==(const PackTotals&) const = default;

  // Whether an inline body of this size can have a waiting row or a member row.
  bool covers(uint64_t size) const { return min_body_bytes != 0 && size >= min_body_bytes; }
  uint64_t waste_bytes() const { return pack_bytes > member_bytes ? pack_bytes - member_bytes : 0; }
  void fields(auto& a) {
    a(min_body_bytes, waiting_bodies, waiting_bytes, packs, pack_bytes, members, member_bytes);
  }
};

}  // namespace drumlin::shard
