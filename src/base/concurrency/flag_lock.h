// FlagLock: a scoped lock on an atomic word, for the few places outside `host` that the reactor and
// jobs enter concurrently. The simulator has one thread, so there it never waits.
#pragma once

#include <atomic>

namespace drumlin {

// The third state saves the wake-up call while there are no waiters (U. Drepper, "Futexes Are
// Tricky").
class LockFlag {
  friend class FlagLock;
  static constexpr int kFree = 0;
  static constexpr int kTaken = 1;
  static constexpr int kWaitedFor = 2;
  std::atomic<int> state_ = kFree;
};

class [[nodiscard]] FlagLock {
 public:
  // With `may_wait` false this is a try-lock; check `had()`.
  explicit FlagLock(LockFlag& flag, bool may_wait = true) : state_(&flag.state_) {
    int expected = LockFlag::kFree;
    if (state_->compare_exchange_strong(expected, LockFlag::kTaken, std::memory_order_acquire))
      return;
    if (!may_wait) {
      state_ = nullptr;
      return;
    }
    while (state_->exchange(LockFlag::kWaitedFor, std::memory_order_acquire) != LockFlag::kFree)
      state_->wait(LockFlag::kWaitedFor);
  }
  ~FlagLock() {
    if (state_ != nullptr && state_->exchange(LockFlag::kFree) == LockFlag::kWaitedFor)
      state_->notify_one();
  }
  FlagLock(const FlagLock&) = delete;
  FlagLock& operator=(const FlagLock&) = delete;

  bool had() const { return state_ != nullptr; }

 private:
  std::atomic<int>* state_;
};

}  // namespace drumlin
