// Subprocess: a copy of this process that runs one function, and exchanges messages with its
// parent. It is killed when the parent ends.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/time.h"
#include "host/fd.h"
#include "host/net/child_listeners.h"

namespace drumlin::host {

// One end of a connection that keeps the order and the bounds of messages.
class MessagePipe {
 public:
  static constexpr size_t kMaxBytes = 128 << 10;

  explicit MessagePipe(Fd socket) : socket_(std::move(socket)) {}
  // Does not block. False: the other end has gone, or has too many unread messages.
  [[nodiscard]] bool send(std::string_view message) const;
  // Blocks for at most `wait`.
  [[nodiscard]] std::optional<std::string> receive(Duration wait = {}) const;

 private:
  Fd socket_;
};

// Create it first. From then on SIGINT, SIGTERM and SIGHUP only arrive here.
class ParentSignals {
 public:
  struct Received {
    int stop = 0;  // the number of SIGINT or SIGTERM
    bool hangup = false;
  };
  ParentSignals();
  // Blocks for at most `wait`.
  [[nodiscard]] Received next(Duration wait) const;
};

// No call blocks, even if the process is stuck in the kernel.
class Subprocess {
 public:
  // `main` returns the exit code. It starts with SIGHUP ignored.
  // REQUIRES: this process has one thread.
  static Result<Subprocess> start(const std::function<int(const MessagePipe&)>& main);

  [[nodiscard]] const MessagePipe& pipe() const { return pipe_; }
  // SIGTERM, which does not count as the second one (signals.h).
  void ask_to_stop() const;
  void send_hangup() const;
  // Its ports are free at once, even if it cannot end.
  void kill();
  // The exit code as a shell reports it, once the process has ended.
  std::optional<int> poll();

 private:
  Subprocess(pid_t pid, MessagePipe pipe, ChildListeners listeners)
      : pid_(pid), pipe_(std::move(pipe)), listeners_(std::move(listeners)) {}

  pid_t pid_;
  MessagePipe pipe_;
  ChildListeners listeners_;
  std::optional<int> exit_code_;  // from then on, `pid_` may name another process
};

// Runs `work`, which may hang on a drive, in a Subprocess without standard streams. Nothing if it
// has not returned after `wait`. REQUIRES: this process has one thread; the result is not empty.
std::optional<std::string> run_with_timeout(const std::function<std::string()>& work,
                                            Duration wait);

// For a process without a Host. It never steps.
Instant monotonic_now();

}  // namespace drumlin::host
