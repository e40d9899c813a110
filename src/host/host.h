// Host: the production runtime. Reactor threads run the fibers; small pools of threads take what
// would block them: file calls, the jobs of Runtime::offload, and those of Runtime::compute. They
// are apart because a job may wait for a file (a kv flush waits for the log to be synced), so that
// a sync never queues behind hashing, and so that a TLS handshake never queues behind a disk. Other
// threads resolve names (resolver.h) and close deleted files (closer.h).
//
// One Host a process runs at a time: while it does, it owns SIGINT, SIGTERM and SIGPIPE.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "observe/log.h"
#include "runtime/runtime.h"

namespace drumlin::host {

class Host {
 public:
  struct Options {
    // Made (0700, with its parents) if missing. Empty: no disk, for clients; Runtime::disk() is
    // then a failed CHECK.
    std::string data_dir;
    // For other processes, while this one has the directory: see note_of_owner() in data_dir.h.
    std::string note;
    size_t file_threads = 4;
    size_t job_threads = 4;  // and some for each reactor but the first
    size_t reactors = 1;     // the first runs on the thread that calls run()
    // Resolves names (resolver.h). Empty: by getaddrinfo(3).
    std::function<Result<std::vector<std::string>>(const std::string& name)> look_up_name;
  };
  using Main = std::function<int(Runtime& runtime, Cancellation& stop)>;

  // Locks the data directory, raises the limit of open files to what is allowed and starts the
  // threads. Errors are for the operator and name the path: kFailedPrecondition if another process
  // has the directory, otherwise what the operating system says.
  static Result<std::unique_ptr<Host>> create(const Options& options);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // Runs `main` as the domain's first fiber and returns what it returns. SIGINT or SIGTERM cancels
  // `stop`; a second one ends the process at once (130, 143). `hangup` is called on the reactor after
  // SIGHUP and may only wake or spawn fibers; without it SIGHUP does what it always does. Once main has returned, running jobs
  // are waited for, those not begun are dropped, and the fibers left over are killed. Once only.
  int run(const Main& main, std::function<void()> hangup = {});

 private:
  class Impl;
  explicit Host(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// The exit code of Runtime::halt: the reason is on standard error, no destructor has run.
inline constexpr int kHaltedExitCode = 70;

// How many files and sockets this process may have open at once; raises that to what is allowed.
size_t open_files_limit();

// The cores that this process may use, by its affinity and the CPU quota of its cgroup. At least 1.
size_t usable_cores();

// Lines to standard error, one write each. It may block: for commands, while a node has a LogWriter.
observe::LogSink stderr_log_sink();

// A whole file or pipe of the operator's, by any path. Errors name it. kInvalidArgument if it has
// more than `max_bytes`, so that a wrong file does not fill the memory. All block.
Result<std::string> read_file_up_to(const std::string& path, size_t max_bytes);
Result<std::string> read_standard_input(size_t max_bytes);
// The limit for configurations, certificates, keys and policies.
inline constexpr size_t kMaxFileBytes = size_t{4} << 20;
Result<std::string> read_file(const std::string& path);
// A regular file by any path, as Disk would open it. Blocks.
Result<std::unique_ptr<BlockingFile>> open_file(const std::string& path, OpenMode mode);

// The environment of the process.
std::map<std::string, std::string> environment();

}  // namespace drumlin::host
