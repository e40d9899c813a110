#include "base/arena.h"

#include <algorithm>
#include <utility>

namespace drumlin {

void Arena::share(const Arena& other) {
  if (&other != this) blocks_.insert(blocks_.end(), other.blocks_.begin(), other.blocks_.end());
}

void Arena::grow(size_t min_size) {
  // Many arenas hold only a few short texts. A large one wastes less at the ends of large blocks.
  const size_t size = std::max(min_size, size_t{1024} << std::min<size_t>(blocks_.size(), 6));
  auto block = std::make_shared_for_overwrite<char[]>(size);
  free_ = {block.get(), size};
  blocks_.push_back(std::move(block));
}

}  // namespace drumlin
