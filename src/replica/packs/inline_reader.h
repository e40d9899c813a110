// InlineReader: reads the inline bodies for one pass of a query, from their pieces or from what was
// fetched of their packs (packed_reads.h). Never yields, and may run in a job.
//
// All calls fail with kCorrupt if a body is missing or damaged, and with the errors of the view.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bodies/api/body_store.h"
#include "replica/packs/packed_reads.h"
#include "shard/shard.h"

namespace drumlin::replica {

class InlineReader {
 public:
  // Begins a pass. All arguments must outlive it.
  InlineReader(const bodies::BodyStore& store, const kv::View& view, const shard::Shard& shard,
               PackedReads& packed);

  // Bytes [first, first + count) of a body of `size` bytes. Empty if it is only wanted so far.
  Result<Blob> read(const shard::BodyId& id, uint64_t size, uint64_t first, uint64_t count);
  // A body that is only wanted is read as zeros, so that the pass finds the others of its answer.
  Result<Blob> read_whole(const shard::BodyId& id, uint64_t size);
  // The body of an answer to shard::GetObjects. `values`: those of the objects' records.
  Result<Blob> read_several(std::string_view reply, const std::vector<std::string>& values,
                            uint64_t max_bytes);

 private:
  Result<Blob> read_packed(const shard::PlacedBody& body, uint64_t first, uint64_t count);

  const bodies::BodyStore& store_;
  const kv::View& view_;
  const shard::Shard& shard_;
  PackedReads& packed_;
};

}  // namespace drumlin::replica
