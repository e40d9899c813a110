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

std::shared_ptr<const WriteBacklog> WriteBacklogs::of(uint64_t user, uint64_t size) const {
  if (size < WriteBacklog::kMinBytes) return {std::shared_ptr<void>(), &unused_};
  return by_user_.with([&](auto& by_user) {
    std::shared_ptr<const WriteBacklog> backlog = by_user[user].lock();
    if (backlog != nullptr) return backlog;
    std::erase_if(by_user, [](const auto& each) { return each.second.expired(); });
    by_user[user] = backlog = std::make_shared<const WriteBacklog>(limit_);
    return backlog;
  });
}

}  // namespace drumlin::s3
