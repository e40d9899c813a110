// What the process of a node uses of its machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/time.h"

namespace drumlin {

struct ProcessUsage {
  Duration cpu{};    // of all threads since the start
  size_t cores = 0;  // that it may use
  // nullopt: it cannot be read.
  std::optional<uint64_t> resident_bytes;
  std::optional<uint64_t> usable_bytes;  // the machine's memory, or a lower limit
};

}  // namespace drumlin
