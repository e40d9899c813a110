// The key ring: the keys that wrap data keys. The first is used for new objects; the others are
// kept to read older ones.
//
// As text it has a line for each key, its name and 32 bytes in base64; "#" begins a comment:
//
//   2027  nQ0pX9...=
//   2026  9kX1tr...=
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "encryption/api/encryption.h"

namespace drumlin::encryption {

class Ring {
 public:
  Ring() = default;
  // kInvalidArgument, with the number of the line.
  static Result<Ring> parse(std::string_view text);

  bool empty() const { return keys_.empty(); }
  void add(std::string name, std::string key) {
    keys_.push_back({std::move(name), std::move(key)});
  }

  void remove_last() { keys_.pop_back(); }

  // Equal for rings with the same keys in the same order. It does not reveal them.
  std::string fingerprint() const;

  // The name of the key for new objects. REQUIRES: !empty().
  const std::string& newest() const { return keys_.front().name; }
  const std::string& newest_bytes() const { return keys_.front().bytes; }
  // Returns the key that wraps the data keys of such objects. Each key name that clients use yields
  // a different key. kNotFound: the ring has no key `wrapper`.
  Result<std::string> wrapping_key(std::string_view wrapper, Kind kind,
                                   std::string_view name) const;

 private:
  struct Key {
    std::string name;
    std::string bytes;
  };
  std::vector<Key> keys_;
};

}  // namespace drumlin::encryption
