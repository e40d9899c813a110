// The state of packing in some shards, as their leaders see it. Reports add up.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"
#include "shard/packs/totals.h"

namespace drumlin::replica {

struct PackingReport {
  uint64_t shards = 0;       // whose leaders have taken up the present policy
  uint64_t unscanned = 0;    // shards that have not noted all their older bodies as waiting
  uint64_t requested = 0;    // shards with work that the operator waits for
  shard::PackTotals totals;  // without `min_body_bytes`
  std::string problem;       // why one of the shards cannot pack; empty: none is known
  bool operator==(const PackingReport&) const = default;

  void add(const shard::PackTotals& more) {
    totals.waiting_bodies += more.waiting_bodies;
    totals.waiting_bytes += more.waiting_bytes;
    totals.packs += more.packs;
    totals.pack_bytes += more.pack_bytes;
    totals.members += more.members;
    totals.member_bytes += more.member_bytes;
  }
  void add(const PackingReport& other) {
    shards += other.shards;
    unscanned += other.unscanned;
    requested += other.requested;
    add(other.totals);
    if (problem.empty()) problem = other.problem;
  }
  void fields(auto& a) { a(shards, unscanned, requested, totals, problem); }
};

// Steps of packing fail, and no pack was written since the first of them.
struct PackingBlockage {
  Instant since = kNever;  // kNever: packing is not blocked
  std::string why = {};    // the last failure
};

}  // namespace drumlin::replica
