#include "s3/body/write_backlog.h"

#include <memory>

namespace drumlin::s3 {
namespace {

constexpr Duration kStep = 2ms;

}  // namespace

bool WriteBacklog::has_room(const Bytes& bytes) const {
  const uint64_t limit = memory_ / 3;
  const bool store_is_behind = bytes.waiting > limit / 8;
  // Beyond the user's memory a body would wait anyway, but would then be read whatever the backlog.
  return bytes.arriving + bytes.waiting < (store_is_behind ? limit : memory_);
}

WriteBacklog::Entry::Entry(const WriteBacklog& backlog, uint64_t size)
    : backlog_(backlog), size_(size) {}

WriteBacklog::Entry::~Entry() {
  if (state_ == State::kOutside) return;
  backlog_.bytes_.with([this](Bytes& bytes) {
    (state_ == State::kArriving ? bytes.arriving : bytes.waiting) -= size_;
  });
}

bool WriteBacklog::Entry::try_to_enter() {
  return backlog_.bytes_.with([this](Bytes& bytes) {
    if (!backlog_.has_room(bytes)) return false;
    bytes.arriving += size_;
    state_ = State::kArriving;
    return true;
  });
}

Status WriteBacklog::Entry::await_room(Runtime& runtime, Instant deadline) {
  if (size_ < kMinBytes || (backlog_.line_.in_use() == 0 && try_to_enter())) return {};
  DRUMLIN_TRY(backlog_.line_.acquire(runtime, 1, deadline));
  const auto leave = [](SharedSemaphore* line) { line->release(1); };
  const std::unique_ptr<SharedSemaphore, decltype(leave)> first(&backlog_.line_);
  while (!try_to_enter()) {
    if (runtime.clock().now() >= deadline) return {Code::kTimeout, "the store is busy"};
    DRUMLIN_TRY(runtime.sleep_for(kStep));
  }
  return {};
}

void WriteBacklog::Entry::arrived() {
  if (state_ != State::kArriving) return;
  state_ = State::kWaiting;
  backlog_.bytes_.with([this](Bytes& bytes) {
    bytes.arriving -= size_;
    bytes.waiting += size_;
  });
}

std::shared_ptr<const WriteBacklog> WriteBacklogs::of(uint64_t user, uint64_t size) const {
  if (size < WriteBacklog::kMinBytes) return {std::shared_ptr<void>(), &unused_};
  return by_user_.with([&](auto& by_user) {
    std::shared_ptr<const WriteBacklog> backlog = by_user[user].lock();
    if (backlog != nullptr) return backlog;
    std::erase_if(by_user, [](const auto& each) { return each.second.expired(); });
    by_user[user] = backlog = std::make_shared<const WriteBacklog>(memory_);
    return backlog;
  });
}

}  // namespace drumlin::s3
