// Turns one stripe of a body into its cells. Pure; for jobs.
#pragma once

#include <cstdint>
#include <vector>

#include "base/blob.h"
#include "base/buffer_pool.h"
#include "base/status.h"
#include "coding/geometry.h"
#include "shard/large/types.h"

namespace drumlin::replica {

// The chunks of a stripe are those from stripe * scheme.data on: this many.
uint32_t chunks_in_stripe(const coding::Geometry& geometry, uint32_t stripe);

struct Stripe {
  std::vector<Blob> cells;  // by column
  std::vector<uint32_t> crcs;
};
// Also decodes once from the parity, because the copies are deleted on the word of these cells.
// kCorrupt: a chunk does not match the body's checksum, or the decoded cells differ.
Result<Stripe> encode_stripe(const shard::LargeBody& body, coding::Scheme scheme, uint32_t stripe,
                             const std::vector<Blob>& chunks, const BufferPool& buffers);

}  // namespace drumlin::replica
