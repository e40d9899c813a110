// Guarded: a value behind a lock, for use by several threads.
#pragma once

#include <utility>

#include "base/concurrency/flag_lock.h"
#include "base/concurrency/no_yield.h"

namespace drumlin {

template <typename T>
class Guarded {
 public:
  Guarded() = default;
  explicit Guarded(T value) : value_(std::move(value)) {}

  // Returns use(value). Other threads wait meanwhile, so `use` must be short, and must not yield.
  template <typename Use>
  auto with(Use&& use) {
    const NoYield no_yield;
    const FlagLock lock(taken_);
    return use(value_);
  }
  template <typename Use>
  auto with(Use&& use) const {
    const NoYield no_yield;
    const FlagLock lock(taken_);
    return use(value_);
  }
  T get() const {
    return with([](const T& value) { return value; });
  }
  void set(T value) {
    with([&value](T& own) { std::swap(own, value); });
  }

 private:
  mutable LockFlag taken_;
  T value_{};
};

}  // namespace drumlin
