// PackBuilder: lays bodies end to end in the chunks of a pack. One pass over each chunk yields its
// checksum, those of its bodies, and those that a body file needs. Never yields, and
// may run in a job.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/buffer_pool.h"
#include "shard/packs/types.h"

namespace drumlin::replica {

class PackBuilder {
 public:
  explicit PackBuilder(uint32_t chunk_bytes) : chunk_bytes_(chunk_bytes) {}

  void add(const shard::InlineId& id, std::string_view bytes);
  // Ends the last chunk, and returns all bodies with their checksums. No body may follow.
  std::vector<shard::PackedBody> finish();

  bool has_chunks() const { return !chunks_.empty(); }
  // The complete chunks that were not taken before.
  std::vector<Blob> take_chunks();

 private:
  struct Part {
    size_t body = 0;  // in bodies_
    size_t offset = 0;
    size_t size = 0;
  };
  void end_chunk();

  const uint32_t chunk_bytes_;
  const BufferPool buffers_;
  std::vector<shard::PackedBody> bodies_;  // a checksum covers only the bytes in complete chunks
  std::vector<Blob> chunks_;
  Buffer open_;  // the chunk that is being filled
  size_t filled_ = 0;
  std::vector<Part> parts_;  // of open_
};

}  // namespace drumlin::replica
