#include "base/buffer_pool.h"

#include <algorithm>
#include <deque>

#include "base/concurrency/flag_lock.h"
#include "base/internal/body_memory.h"

namespace drumlin {

struct BufferPool::FreeList {
  struct Block {
    std::unique_ptr<char[]> data;
    size_t size = 0;
  };

  // Prefers the most recently returned block: it may still be in the processor's cache.
  Block take(size_t size) {
    const FlagLock lock(locked);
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
    const FlagLock lock(locked);
    bytes += block.size;
    idle.push_front(std::move(block));
    for (; bytes > kMaxIdleBytes; idle.pop_back())
      bytes -= idle.back().size;
  }

  LockFlag locked;         // protects the rest
  std::deque<Block> idle;  // the newest first
  size_t bytes = 0;
};

BufferPool::BufferPool() : free_list_(std::make_shared<FreeList>()) {}

std::shared_ptr<char[]> BufferPool::block(size_t size) const {
  if (size < kMinBytes || size > kMaxIdleBytes) return std::make_shared_for_overwrite<char[]>(size);
  FreeList::Block taken = free_list_->take(size);
  const auto put_back = [free_list = free_list_, capacity = taken.size](char* data) {
    free_list->put_back({std::unique_ptr<char[]>(data), capacity});
  };
  return {taken.data.release(), put_back};
}

Buffer BufferPool::take(size_t size) const {
  if (size == 0) return {};
  std::shared_ptr<char[]> memory = block(size);
  char* const begin = memory.get();
  return {{std::move(memory), begin}, size, nullptr};
}

Buffer BufferPool::take_for_body(size_t size) const {
  const auto memory = std::make_shared<BodyMemory>();
  memory->block = block(size + 2 * kRoomBytes);
  memory->all = {memory->block.get(), size + 2 * kRoomBytes};
  return {{memory, memory->all.data() + kRoomBytes}, size, memory.get()};
}

size_t BufferPool::idle_bytes() const {
  const FlagLock lock(free_list_->locked);
  return free_list_->bytes;
}

}  // namespace drumlin
