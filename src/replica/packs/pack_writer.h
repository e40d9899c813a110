// PackWriter: copies bodies into the draft of one pack, a chunk at a time, so that its memory does
// not depend on the size of the pack. All calls yield. Errors as PackTransport's.
#pragma once

#include <cstdint>
#include <vector>

#include "replica/group.h"
#include "replica/packs/pack_builder.h"
#include "replica/packs/pack_transport.h"
#include "shard/packs/rows.h"

namespace drumlin::replica {

class PackWriter {
 public:
  struct Options {
    bool frees_space = false;  // as StoreChunk's
    bool is_urgent = false;    // it ignores limits.coding_bytes_per_s
  };
  // All references must outlive it.
  PackWriter(Services& services, Group& group, PackTransport::Upload& upload, Options options,
             Cancellation& stop);

  // Both leave out the bodies that they cannot read, and return them. That includes deleted ones.
  Result<std::vector<shard::InlineId>> add_waiting(const std::vector<shard::PackedBody>& bodies);
  Result<std::vector<shard::InlineId>> add_members_of(uint64_t pack);
  // The command has no sources yet. Its body is empty if nothing was added.
  Result<shard::KeepPack> finish();

 private:
  Status add(const shard::InlineId& id, const Blob& bytes);
  Status store_chunks();
  Status store_chunk(const Blob& bytes);
  Instant deadline() const;

  Services& services_;
  Group& group_;
  PackTransport::Upload& upload_;
  const Options options_;
  Cancellation& stop_;
  const uint32_t shard_;
  shard::KeepPack pack_;
  PackBuilder builder_;
};

}  // namespace drumlin::replica
