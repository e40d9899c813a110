#include "s3/body/write_backlog.h"

#include <memory>

namespace drumlin::s3 {
namespace {

constexpr Duration kStep = 2ms;

}  // namespace

WriteBacklog::Entry::Entry(const WriteBacklog& backlog, uint64_t size)
    : backlog_(backlog), size_(size < kMinBytes ? 0 : size) {
  if (size_ != 0) backlog_.bytes_.with([this](uint64_t& bytes) { bytes += size_; });
}

WriteBacklog::Entry::~Entry() {
  if (size_ != 0) backlog_.bytes_.with([this](uint64_t& bytes) { bytes -= size_; });
}

Status WriteBacklog::await_room(Runtime& runtime, uint64_t size, Instant deadline) const {
  if (size < kMinBytes || (bytes_.get() < limit_ && line_.in_use() == 0)) return {};
  DRUMLIN_TRY(line_.acquire(runtime, 1, deadline));
  const auto leave = [](SharedSemaphore* line) { line->release(1); };
  const std::unique_ptr<SharedSemaphore, decltype(leave)> first(&line_);
  // A body counts only once it has been read, so the whole line must not pass at once.
  if (bytes_.get() >= limit_ / 2) DRUMLIN_TRY(runtime.sleep_for(kStep));
  while (bytes_.get() >= limit_) {
    if (runtime.clock().now() >= deadline) return {Code::kTimeout, "the store is busy"};
    DRUMLIN_TRY(runtime.sleep_for(kStep));
  }
  return {};
}

}  // namespace drumlin::s3
