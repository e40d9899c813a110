// MissingRule: switches one rule of the product off (base/rule.h), in all nodes of this process,
// for as long as it exists.
#pragma once

#include <string>

namespace drumlin::sim {

class MissingRule {
 public:
  // An empty name switches nothing off.
  explicit MissingRule(std::string name);
  ~MissingRule();
  MissingRule(const MissingRule&) = delete;
  MissingRule& operator=(const MissingRule&) = delete;

 private:
  std::string before_;
};

}  // namespace drumlin::sim
