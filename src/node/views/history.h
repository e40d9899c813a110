// History: the traffic of the last hour, for the console's charts. Each node keeps its own in
// memory, so a restart loses that node's part.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>

#include "node/node.h"

namespace drumlin::node {

class History {
 public:
  // `parts` must outlive it.
  explicit History(Node::Parts& parts) : parts_(parts) {}

  // Takes samples until `stop`.
  void run(Cancellation& stop);
  // The answer to another node's kHistory.
  std::string own() const;
  // The sums over all nodes that answer. Yields.
  std::string json() const;

 private:
  // kMicroseconds is the time that the kTimed requests took.
  enum Figure : uint8_t { kRequests, kErrors, kReceived, kSent, kTimed, kMicroseconds, kFigures };
  using Figures = std::array<uint64_t, kFigures>;
  struct Sample {
    uint64_t step = 0;  // since 1970, at its end
    Figures growth{};
  };

  Figures totals() const;
  WallTime now() const;

  Node::Parts& parts_;
  std::deque<Sample> samples_;
};

}  // namespace drumlin::node
