// Runs another program, for `drumlin kv lock`: SignalQueue receives this process's signals, and
// ChildProcess is the program with its process group.
#pragma once

#include <signal.h>
#include <sys/resource.h>
#include <sys/types.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "host/fd.h"

namespace drumlin::host {

// Create it before the Host, while the process has one thread. Until the process ends, SIGHUP,
// SIGINT, SIGQUIT, SIGTERM, SIGUSR1 and SIGUSR2 then only arrive here, and SIGTSTP has no effect.
class SignalQueue {
 public:
  SignalQueue();

  // Blocks. Returns a signal's number, or 0 after interrupt() or a change of a child's state.
  // Signals that the process ignored at its start are dropped.
  int next() const;
  // Ends the current or the next call of next(), from any thread.
  static void interrupt();

 private:
  friend class ChildProcess;

  sigset_t queued_{};
  // As the process was started, for its children.
  sigset_t blocked_at_start_{};
  sigset_t ignored_at_start_{};
  rlimit open_files_at_start_{};
};

// The program leads a process group of its own. A second child, the watchdog, kills that group at a
// deadline, or when this process ends. So the program cannot go on because this process is paused
// or killed. Use it on the main thread. No call blocks for long.
class ChildProcess {
 public:
  // `command`: the program, which is looked up in PATH, and its arguments. `deadline`: by the
  // Host's clock. kNotFound: there is no such program. kPermissionDenied: it cannot be run.
  static Result<std::unique_ptr<ChildProcess>> start(
      const std::vector<std::string>& command,
      const std::map<std::string, std::string>& environment, const SignalQueue& signals,
      Instant deadline);
  // Kills all that is left of the group.
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Replaces the time at which the group is killed.
  void set_deadline(Instant deadline);
  // To the whole group.
  void send_signal(int signal) const;
  // Sends SIGTERM, which also reaches stopped processes.
  void terminate() const;
  // The exit code as a shell reports it, once the program has ended. Call it whenever a child has
  // changed its state: it also hands the terminal to a program that was stopped for using it.
  std::optional<int> poll();

 private:
  ChildProcess() = default;
  Status start_watchdog(Instant deadline);
  void on_stop(int signal);

  pid_t program_ = -1;  // is reaped last, so that its number cannot name another group
  pid_t watchdog_ = -1;
  Fd to_watchdog_;
  Fd terminal_;  // while the program's group is in the foreground
};

}  // namespace drumlin::host
