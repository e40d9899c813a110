#include "s3/body/write_backlog.h"

#include <memory>

namespace drumlin::s3 {
namespace {

constexpr Duration kStep = 2ms;

}  // namespace

WriteBacklog::Entry::Entry(const WriteBacklog& backlog, uint64_t size)
    : backlog_(backlog), size_(size < kMinBytes ? 0 : size) {
  backlog.bytes_ += size_;
}

Status WriteBacklog::await_room(Runtime& runtime, uint64_t size, Instant deadline) const {
  if (size < kMinBytes || (bytes_ < limit_ && line_.in_use() == 0)) return {};
  DRUMLIN_TRY(line_.acquire(runtime, 1, deadline));
  const auto leave = [](SharedSemaphore* line) { line->release(1); };
  const std::unique_ptr<SharedSemaphore, decltype(leave)> first(&line_);
  // A body counts only once it has been read, so the whole line must not pass at once.
  if (bytes_ >= limit_ / 2) DRUMLIN_TRY(runtime.sleep_for(kStep));
  while (bytes_ >= limit_) {
    if (runtime.clock().now() >= deadline) return {Code::kTimeout, "the store is busy"};
    DRUMLIN_TRY(runtime.sleep_for(kStep));
  }
  return {};
}

}  // namespace drumlin::s3
