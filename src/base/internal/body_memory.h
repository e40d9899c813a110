// The memory and checksums behind the blobs of BufferPool::take_for_body(). Internal to `base`.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "base/concurrency/guarded.h"
#include "base/hash/crc_marks.h"

namespace drumlin {

struct BodyMemory {
  std::shared_ptr<char[]> block;
  std::span<char> all;            // the body, with its headroom and tailroom
  std::optional<CrcMarks> marks;  // of the body, set before its first blob exists
  Guarded<bool> room_taken;
};

}  // namespace drumlin
