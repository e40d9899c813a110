// PackReader: fetches the packed bodies that queries want (packed_reads.h), whole and in parallel.
//
// A router may give up an attempt before a slow drive has answered. So a fetch outlives its query,
// and its result is kept for some seconds, in which the next attempt finds it. The same limit of
// memory bounds these results and the fetches in progress.
//
// All calls run on the first reactor.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "replica/packs/packed_reads.h"
#include "replica/services.h"
#include "replica/transport/wire.h"

namespace drumlin::replica {

// Joins the ranges of a pack that have the body, and checks its CRC. If they are lost, it asks the
// other site. Yields. kCorrupt, and the errors of `read_range`.
using ReadRange = std::function<Result<Blob>(const ReadChunk& range)>;
Result<Blob> read_packed_body(const Services& services, uint32_t shard,
                              const shard::PlacedBody& body, const ReadRange& read_range,
                              Instant deadline);

class PackReader {
 public:
  // `services` must outlive it, and it the fibers of the node.
  explicit PackReader(const Services& services);

  // Adds a result to `reads.fetched` for each wanted body. Yields. kTimeout.
  Status fetch(uint32_t shard, PackedReads& reads, Instant deadline);
  // Called often. Does not yield.
  void forget_old();

 private:
  using Key = std::pair<uint32_t, shard::PackMember>;
  struct Fetch;
  Result<std::shared_ptr<Fetch>> find_or_begin(uint32_t shard, const shard::PlacedBody& body,
                                               Instant deadline);
  void run(const std::shared_ptr<Fetch>& fetch, const shard::PlacedBody& body);
  void forget(const Fetch& fetch);
  void forget_oldest();

  const Services& services_;
  std::map<Key, std::shared_ptr<Fetch>> fetches_;
  std::deque<std::weak_ptr<Fetch>> ended_;  // in the order of their ends
  uint64_t bytes_ = 0;                      // that `fetches_` count for
  WaitQueue on_room_;
  observe::Counter& read_;
};

}  // namespace drumlin::replica
