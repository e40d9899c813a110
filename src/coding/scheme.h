// Scheme: how many cells of a stripe are data, and how many are parity. Any `data` cells of a
// stripe determine all others, so it survives the loss of `parity` cells.
#pragma once

#include <cstdint>
#include <string>

namespace drumlin::coding {

inline constexpr uint32_t kMaxSlots = 32;

struct Scheme {
  uint8_t data = 0;
  uint8_t parity = 0;

  bool operator==(const Scheme&) const = default;

  uint32_t slots() const { return uint32_t{data} + parity; }
  // The rest of this room takes only sound schemes. `parity` may be 0.
  bool sound() const { return data >= 1 && slots() <= kMaxSlots; }
  std::string name() const;  // "4+2"
};

}  // namespace drumlin::coding
