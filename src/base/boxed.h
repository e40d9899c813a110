// Boxed<T>: like std::optional<T>, but the value is on the heap. For large, often empty members of
// structs that have thousands of instances.
#pragma once

#include <memory>
#include <optional>
#include <utility>

namespace drumlin {

template <typename T>
class Boxed {
 public:
  Boxed() = default;
  // NOLINTBEGIN(google-explicit-constructor): converts as std::optional does
  Boxed(T value) : value_(std::make_unique<T>(std::move(value))) {}
  Boxed(std::optional<T> value)
      : value_(value ? std::make_unique<T>(std::move(*value)) : nullptr) {}
  // NOLINTEND(google-explicit-constructor)

  explicit operator bool() const { return value_ != nullptr; }
  // nullptr if it is empty.
  const T* get() const { return value_.get(); }
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }
  T& operator*() { return *value_; }
  T* operator->() { return value_.get(); }
  T& emplace() { return *(value_ = std::make_unique<T>()); }

 private:
  std::unique_ptr<T> value_;
};

}  // namespace drumlin
