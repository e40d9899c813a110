// Arena: owns the bytes of many string_views, so that each needs no allocation of its own.
//
// The views stay valid as long as this arena exists, or any arena that was moved or copied from it
// or has called share() on it. Different threads may use different arenas, even ones that share
// bytes.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace drumlin {

class Arena {
 public:
  Arena() = default;
  Arena(const Arena& other) : blocks_(other.blocks_) {}
  Arena(Arena&& other) noexcept { swap(other); }
  Arena& operator=(Arena other) noexcept {
    swap(other);
    return *this;
  }
  ~Arena() = default;

  // Uninitialized bytes.
  std::span<char> allocate(size_t size) {
    if (size > free_.size()) grow(size);
    return std::exchange(free_, free_.subspan(size)).first(size);
  }
  std::string_view copy(std::string_view text) {
    char* const bytes = allocate(text.size()).data();
    return {bytes, text.copy(bytes, text.size())};
  }
  // Keeps all current bytes of `other` alive.
  void share(const Arena& other);
  // Keeps the bytes of any other owner alive.
  void keep(std::shared_ptr<const void> owner) { blocks_.push_back(std::move(owner)); }

 private:
  void grow(size_t min_size);
  void swap(Arena& other) noexcept {
    blocks_.swap(other.blocks_);
    std::swap(free_, other.free_);
  }

  std::vector<std::shared_ptr<const void>> blocks_;
  std::span<char> free_;  // the end of one of the blocks; no other arena writes there
};

}  // namespace drumlin
