// State: what clients can see of a service, as far as a schedule watches it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/rigs/requests/service.h"

namespace drumlin::sim::requests {

struct Watched {
  std::vector<std::string> requests;  // as text
  std::vector<std::string> buckets;   // whose versions count
};

class State {
 public:
  State() = default;
  State(Service& service, NodeId node, const Watched& watched);

  // The first line that differs from the other's, with that; empty: they are equal.
  std::string difference_from(const State& other) const;
  // Returns an error text if a version with a retention or legal hold is deleted or less protected
  // in `later`, and else an empty string. Set `bypassed` if a request in between has bypassed
  // GOVERNANCE, and `unheld` if one has lifted a legal hold.
  std::string broken_lock(const State& later, bool bypassed, bool unheld) const;
  // Delete markers count too.
  bool has_versions() const { return !versions_.empty(); }
  // The text with versions in place of $0 to $9 and ^0 to ^9.
  std::string with_versions(std::string_view text) const;

 private:
  struct LockedVersion {
    std::string target;
    std::string etag;
    std::string mode;   // empty: no retention
    std::string until;  // in the form of ISO 8601, which sorts by time
    bool held = false;
  };
  void add_versions(Service& service, NodeId node, const std::string& bucket);

  std::vector<std::string> lines_;
  std::vector<std::string> versions_;
  std::vector<LockedVersion> stored_;
};

}  // namespace drumlin::sim::requests
