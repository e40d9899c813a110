// Work whose cost grows with its bytes, such as hashing and encryption.
#pragma once

#include <cstddef>
#include <utility>

#include "runtime/runtime.h"

namespace drumlin {

// From this size on, such work costs much more than a hop to another thread.
inline constexpr size_t kOffloadBytes = 256 << 10;

// Runs `job` on the reactor if it has few bytes to process, and otherwise as Runtime::compute().
template <typename Job>
void run_cpu(Runtime& runtime, size_t bytes, Job job) {
  if (bytes >= kOffloadBytes || runtime.buggify("runtime.small_job")) {
    runtime.compute(std::move(job));
  } else {
    job();
  }
}

}  // namespace drumlin
