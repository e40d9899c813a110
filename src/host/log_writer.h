// LogWriter: writes log lines to a descriptor on a thread of its own, so that a pipe that nobody
// reads, or a file on a frozen drive, does not stop a reactor.
//
// A caller waits briefly for its line, so the last lines before a crash are usually written. All
// callers together wait for at most kWaitPerSecond in each second. While the descriptor takes
// nothing, lines are queued, and those beyond kMaxQueuedBytes are dropped and counted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/status.h"
#include "base/time.h"
#include "host/fd.h"

namespace drumlin::host {

class LogWriter {
 public:
  static constexpr Duration kWaitPerSecond = 50ms;
  static constexpr size_t kMaxQueuedBytes = 1 << 20;

  // kExhausted: out of threads or descriptors.
  static Result<std::shared_ptr<LogWriter>> start(Fd fd);
  static Result<std::shared_ptr<LogWriter>> for_stderr();
  // Waits up to a second for the queued lines. A thread whose write hangs is left behind.
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Both are thread-safe. `line` gets a newline, and a write of its own.
  void write(std::string_view line);
  // Also counts the lines whose write has failed.
  uint64_t dropped() const;

 private:
  struct Shared;
  explicit LogWriter(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

  std::shared_ptr<Shared> shared_;
};

}  // namespace drumlin::host
