// Fingerprint: a hash of 128 bits, by which the search (enumerate.h) recognises a state.
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#include "base/hash/digest.h"

namespace drumlin::sim {

class Fingerprint {
 public:
  // Appends values to a sequence.
  template <typename... Values>
  Fingerprint& add(const Values&... values) {
    (append(values), ...);
    return *this;
  }
  // Appends a list of numbers, with its length.
  template <typename List>
  Fingerprint& add_list(const List& list) {
    for (const auto& each : list)
      append(each);
    return add(list.size());
  }
  // Adds an element to a multiset: the order of the calls does not matter.
  void include(const Fingerprint& element) {
    high_ += element.high_;
    low_ += element.low_;
  }

  uint64_t low() const { return low_; }
  auto operator<=>(const Fingerprint&) const = default;

 private:
  // The finalizer of SplitMix64: a bijection in which each bit affects all others.
  static uint64_t mix(uint64_t x) {
    x = (x ^ (x >> 30U)) * 0xbf58476d1ce4e5b9;
    x = (x ^ (x >> 27U)) * 0x94d049bb133111eb;
    return x ^ (x >> 31U);
  }
  void append(uint64_t high, uint64_t low) {
    high_ = mix(high_ + high + 0x9e3779b97f4a7c15);
    low_ = mix((low_ ^ low) + high_);
  }
  void append(uint64_t number) { append(number, number); }
  void append(std::string_view bytes) { append(xxh3(bytes, 1), xxh3(bytes, 2)); }
  void append(const Fingerprint& other) { append(other.high_, other.low_); }

  uint64_t high_ = 0;
  uint64_t low_ = 0;
};

}  // namespace drumlin::sim
