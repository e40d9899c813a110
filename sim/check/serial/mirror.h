// Mirror: a client's copy of the versions in a range, made from a list and the changes after its
// cursor. Each change must replace exactly the version that the copy has.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/check/serial/model.h"

namespace drumlin::sim::serial {

class Mirror {
 public:
  struct Change {
    std::string key;
    uint64_t before = 0;  // the version that it replaced; 0: the key was absent
    uint64_t version = 0;
    bool deleted = false;
  };

  // REQUIRES: the page has the whole range.
  explicit Mirror(const Page& listed);

  // These return what is wrong, or an empty string.
  std::string apply(const Change& change);
  std::string compare(const Page& listed) const;

 private:
  uint64_t version_of(const std::string& key) const;

  std::map<std::string, uint64_t> versions_;
};

}  // namespace drumlin::sim::serial
