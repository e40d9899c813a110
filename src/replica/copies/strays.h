// Strays: the whole copies that this node has of shards of which it has no replica. They remain
// when a replica is dropped, and arrive with a drive that was away or is adopted.
//
// A stray may be the last copy of its body. So it is deleted only on the word of the voters, and is
// first sent to the voters that lack the body. A node that has strays cannot be removed.
//
// A voter's word does not show damage that it has not noticed, or has forgotten at a restart. So
// one voter's copy is read back first, except after a move in a shard with several voters.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "replica/copies/proof.h"

namespace drumlin::replica {

class Strays {
 public:
  // All arguments must outlive it.
  Strays(Services& services, const Groups& groups, Chunks& chunks, CopyProof& proof)
      : services_(services), groups_(groups), chunks_(chunks), proof_(proof) {}

  enum class Origin : uint8_t {
    // A drive or a machine has returned, perhaps because the other copies are damaged.
    kUnknown,
    // The replica was in use until it was dropped. Its successor has just checked each chunk that
    // it has fetched, and reading them again would double the time of a drain.
    kMove,
  };
  void set_origin(uint32_t shard, Origin origin) { origins_[shard] = origin; }
  Origin origin(uint32_t shard) { return origins_[shard]; }

  // Deletes or hands over what it can. True: the shard has no strays any more. Yields.
  bool clear(uint32_t shard, Cancellation& stop);
  // Another drive may have brought intact copies.
  void forget_damage() { damaged_.clear(); }

 private:
  Result<size_t> clear_some(uint32_t shard, std::span<const uint64_t> bodies,
                            std::optional<bool>& fragments_suffice, Cancellation& stop);
  bool is_intact_at(NodeId voter, const AskCopies& request, uint64_t body, Cancellation& stop);
  Status hand_over(uint32_t shard, NodeId voter, const shard::LargeBody& body, Cancellation& stop);

  Services& services_;
  const Groups& groups_;
  Chunks& chunks_;
  CopyProof& proof_;
  std::map<uint32_t, Origin> origins_;
  std::set<std::pair<uint32_t, uint64_t>> damaged_;  // strays that are not sent again and again
};

}  // namespace drumlin::replica
