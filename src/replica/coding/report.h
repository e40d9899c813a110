// The state of erasure coding in some shards, as their leaders see it. Reports add up.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/strong_id.h"

namespace drumlin::replica {

struct CodingReport {
  uint64_t shards = 0;  // whose leaders have counted, under the present policy
  uint64_t coded_bodies = 0;
  uint64_t coded_bytes = 0;
  uint64_t fragment_bytes = 0;  // that these take on all holders
  uint64_t backlog_bodies = 0;  // to be converted, of any age
  uint64_t backlog_bytes = 0;
  uint64_t copied_bytes = 0;     // the part of the backlog that has whole copies
  uint64_t retired_bodies = 0;   // deleted ones whose fragments stay for readers
  uint64_t degraded_bodies = 0;  // as Rebuilder::Health, like the next two
  uint64_t unreadable_bodies = 0;
  uint64_t fragments_to_restore = 0;
  uint64_t moving_slots = 0;
  std::map<NodeId, uint64_t> slots;  // that each node holds, or is to get
  std::string problem;               // why one of the shards cannot convert; empty: none is known
  // The nodes that lack fragments, or are to be asked which they have. NodeReport encodes it.
  std::set<NodeId> refilling;

  void add(const CodingReport& other);
  void fields(auto& a) {
    a(shards, coded_bodies, coded_bytes, fragment_bytes, backlog_bodies, backlog_bytes,
      copied_bytes, retired_bodies, degraded_bodies, unreadable_bodies, fragments_to_restore,
      moving_slots, slots, problem);
  }
};

}  // namespace drumlin::replica
