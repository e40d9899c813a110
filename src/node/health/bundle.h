// A node's part of the bundle that `drumlin admin doctor --bundle` writes for a bug report.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/concurrency/guarded.h"
#include "node/config/config.h"
#include "observe/log.h"

namespace drumlin::node::health {

// The latest lines of the log. Any reactor may use it.
class RecentLog {
 public:
  // Of warnings and errors, and again of other lines, so that these do not displace them.
  static constexpr size_t kMaxBytes = 128U << 10U;

  // A sink that keeps each line, and passes it on. Empty if `next` is. It refers to this object.
  observe::LogSink tee(observe::LogSink next);
  std::vector<std::string> lines() const;  // the oldest first

 private:
  struct Queue {
    std::deque<std::pair<uint64_t, std::string>> lines;  // with their numbers
    size_t bytes = 0;
  };
  struct State {
    std::array<Queue, 2> queues;
    uint64_t next = 0;
  };
  Guarded<State> state_;
};

// {"settings", "status", "log"}. Secret settings only say whether they are set, and their values
// are also removed from all other text.
std::string details_json(Config config, std::string_view status,
                         const std::vector<std::string>& log);

}  // namespace drumlin::node::health
