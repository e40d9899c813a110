#include "base/buffer_pool.h"

#include <algorithm>
#include <atomic>
#include <deque>

#include "base/turn.h"

namespace drumlin {

Blob Buffer::into_blob(size_t count) && {
  const std::shared_ptr<char[]> data = std::move(data_);
  return {data, {data.get(), std::min(count, size_)}};
}

struct BufferPool::Shelf {
  struct Block {
    std::unique_ptr<char[]> data;
    size_t size = 0;
  };

  // Prefers the block that came back last: it may still be in the processor's cache.
  Block take(size_t size) {
    const Turn turn(changing);
    const auto found = std::find_if(idle.begin(), idle.end(), [size](const Block& block) {
      return block.size >= size && block.size - size <= size / 4;
    });
    if (found == idle.end()) return {std::make_unique_for_overwrite<char[]>(size), size};
    Block out = std::move(*found);
    idle.erase(found);
    bytes -= out.size;
    return out;
  }

  void put_back(Block block) {
    const Turn turn(changing);
    bytes += block.size;
    idle.push_front(std::move(block));
    for (; bytes > kMostIdleBytes; idle.pop_back())
      bytes -= idle.back().size;
  }

  std::atomic_flag changing;  // protects the rest
  std::deque<Block> idle;     // the newest first
  size_t bytes = 0;
};

BufferPool::BufferPool() : shelf_(std::make_shared<Shelf>()) {}

Buffer BufferPool::take(size_t size) const {
  if (size < kLeastBytes) return {std::make_shared_for_overwrite<char[]>(size), size};
  Shelf::Block block = shelf_->take(size);
  const auto put_back = [shelf = shelf_, capacity = block.size](char* data) {
    shelf->put_back({std::unique_ptr<char[]>(data), capacity});
  };
  return {std::shared_ptr<char[]>(block.data.release(), put_back), size};
}

size_t BufferPool::idle_bytes() const {
  const Turn turn(shelf_->changing);
  return shelf_->bytes;
}

}  // namespace drumlin
