// Inventory: what each name of a bucket holds, in one byte for each, so that answers can be checked
// while objects are replaced and deleted. A file carries it from one run to the next.
//
// There are five names for four objects. So a deleted object can be followed by one of another
// name, and the bucket keeps its size.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::bench {

class Inventory {
 public:
  // All other states are generations, which choose the body.
  static constexpr uint8_t kAbsent = 0;
  static constexpr uint8_t kUnknown = 255;  // a change has had no good answer

  // All names are absent.
  Inventory(size_t objects, size_t body_bytes);
  // Errors: the file cannot be read, or is of another number or size of objects.
  Status load(const std::string& path);
  Status save(const std::string& path) const;

  size_t objects() const { return objects_; }  // that it is meant to have
  size_t names() const { return states_.size(); }
  // The name that an object gets when the bucket is filled.
  static size_t first_name(size_t object) { return object + object / 4; }

  uint8_t state(size_t name) const { return static_cast<uint8_t>(states_[name]); }
  void set(size_t name, uint8_t state) { states_[name] = static_cast<char>(state); }
  bool present(size_t name) const { return state(name) != kAbsent && state(name) != kUnknown; }
  // Bodies are windows into megabytes of random bytes, so a store cannot compress them.
  std::string_view body(size_t name, uint8_t generation) const;
  // What is wrong with a page of a listing from `first` on, or "".
  std::string check_page(size_t first, std::string_view page) const;

 private:
  std::string heading() const;

  size_t objects_;
  size_t body_bytes_;
  std::string pool_;
  std::string states_;
};

}  // namespace drumlin::bench
