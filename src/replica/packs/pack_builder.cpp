#include "replica/packs/pack_builder.h"

#include <algorithm>
#include <utility>

namespace drumlin::replica {

void PackBuilder::add(const shard::InlineId& id, std::string_view bytes) {
  bodies_.push_back({id, bytes.size(), /*crc=*/0});
  while (!bytes.empty()) {
    if (filled_ == 0) open_ = buffers_.take_for_body(chunk_bytes_);
    const std::string_view part = bytes.substr(0, chunk_bytes_ - filled_);
    std::ranges::copy(part, open_.bytes().subspan(filled_).begin());
    parts_.push_back({bodies_.size() - 1, filled_, part.size()});
    filled_ += part.size();
    bytes.remove_prefix(part.size());
    if (filled_ == chunk_bytes_) end_chunk();
  }
}

void PackBuilder::end_chunk() {
  const Blob& chunk =
      chunks_.emplace_back(std::exchange(open_, {}).into_blob(std::exchange(filled_, 0)));
  for (const Part& part : std::exchange(parts_, {})) {
    uint32_t& crc = bodies_[part.body].crc;
    crc = chunk.slice(chunk.view().substr(part.offset, part.size)).crc32c(crc);
  }
}

std::vector<shard::PackedBody> PackBuilder::finish() {
  if (filled_ > 0) end_chunk();
  return std::move(bodies_);
}

std::vector<Blob> PackBuilder::take_chunks() {
  return std::exchange(chunks_, {});
}

}  // namespace drumlin::replica
