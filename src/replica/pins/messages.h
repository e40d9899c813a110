// Pins: how the leader of a shard learns which bodies are in use.
//
// Invariant: a large body keeps its rows while a router that can be reached uses it.
//
// A request pins the versions that it reads and the drafts that it writes, in the memory of its
// node (router/objects/body_pins.h). A deleted version becomes a held row (shard/backups/types.h),
// so its bodies are still repaired, coded, moved and tiered. The leader reads the held rows and the
// drafts, then asks all nodes for their pins, and removes the unpinned rows and drafts.
//
// That order makes it safe. A query that begins after the question cannot find a version whose
// deletion the leader has seen. A node waits for the queries that began earlier before it answers.
#pragma once

#include <compare>
#include <cstdint>
#include <vector>

#include "rpc/kind.h"
#include "shard/codec.h"
#include "shard/types.h"

namespace drumlin::replica {

struct PinnedBody {
  uint32_t shard = 0;
  shard::BodyId body;
  auto operator<=>(const PinnedBody&) const = default;

  static PinnedBody of_draft(uint32_t shard, uint64_t number) {
    return {shard, {shard, number, shard::BodyKind::kLarge}};
  }
  void fields(auto& a) { a(shard, body); }
};

// Both lists are in order.
struct NodePins {
  std::vector<PinnedBody> bodies;
  // Those with an earlier query that has not ended in time, and may still pin any body.
  std::vector<uint32_t> unsure_shards;
  void fields(auto& a) { a(bodies, unsure_shards); }
};

struct AskPins {
  static constexpr rpc::Kind kKind{
      .number = 97, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = true};
  using Answer = NodePins;
  std::vector<uint32_t> shards;  // in order
  void fields(auto& a) { a(shards); }
};

}  // namespace drumlin::replica
