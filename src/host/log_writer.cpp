#include "host/log_writer.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <deque>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "host/error.h"
#include "host/mutex.h"

namespace drumlin::host {
namespace {

using SteadyClock = std::chrono::steady_clock;

bool write_whole(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(fd, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (errno == EAGAIN) {  // whoever shares the descriptor may have made it non-blocking
      pollfd writable{fd, POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace

struct LogWriter::Shared {
  explicit Shared(Fd descriptor) : fd(std::move(descriptor)) {}

  void run() {
    std::string line;
    for (bool written = true; next(line, written);)
      written = write_whole(fd.get(), line);
  }

  // Ends the work on `line`, if there is one, and waits for the next. False: there will be none.
  bool next(std::string& line, bool written) {
    const ThreadLock lock(mutex);
    if (!line.empty()) {
      queued_bytes -= line.size();
      dropped += written ? 0 : 1;
      ++finished;
      progress.notify_all();
    }
    while (lines.empty() && !closed)
      arrived.wait(mutex);
    if (lines.empty()) return false;
    line = std::move(lines.front());
    lines.pop_front();
    return true;
  }

  void await_all(SteadyClock::time_point deadline) DRUMLIN_REQUIRES(mutex) {
    const uint64_t wanted = accepted;
    while (finished < wanted && progress.wait_until(mutex, deadline)) {
    }
  }

  const Fd fd;
  ThreadMutex mutex;
  ThreadCondition arrived;
  ThreadCondition progress;
  std::deque<std::string> lines DRUMLIN_GUARDED_BY(mutex);
  size_t queued_bytes DRUMLIN_GUARDED_BY(mutex) = 0;  // with the line that is being written
  uint64_t accepted DRUMLIN_GUARDED_BY(mutex) = 0;
  uint64_t finished DRUMLIN_GUARDED_BY(mutex) = 0;
  uint64_t dropped DRUMLIN_GUARDED_BY(mutex) = 0;
  bool closed DRUMLIN_GUARDED_BY(mutex) = false;
  SteadyClock::time_point second_began DRUMLIN_GUARDED_BY(mutex);
  Duration waited DRUMLIN_GUARDED_BY(mutex){};  // in that second
};

Result<std::shared_ptr<LogWriter>> LogWriter::start(Fd fd) {
  const auto shared = std::make_shared<Shared>(std::move(fd));
  // The thread inherits the mask. It must get neither the node's signals nor SIGPIPE.
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  Status started;
  try {
    std::thread([shared] { shared->run(); }).detach();
  } catch (const std::system_error& e) {
    started = {Code::kExhausted, "cannot start a thread: " + std::string(e.what())};
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  DRUMLIN_TRY(started);
  return std::shared_ptr<LogWriter>(new LogWriter(shared));
}

Result<std::shared_ptr<LogWriter>> LogWriter::for_stderr() {
  Fd fd(::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  // With a closed standard error the node runs, and all lines count as dropped.
  if (!fd.valid() && errno != EBADF) return file_error("open", "standard error", errno);
  return start(std::move(fd));
}

LogWriter::~LogWriter() {
  const ThreadLock lock(shared_->mutex);
  shared_->closed = true;
  shared_->arrived.notify_one();
  shared_->await_all(SteadyClock::now() + 1s);
}

void LogWriter::write(std::string_view line) {
  std::string text(line);
  text += '\n';
  Shared& shared = *shared_;
  const ThreadLock lock(shared.mutex);
  if (shared.queued_bytes + text.size() > kMaxQueuedBytes) {
    ++shared.dropped;
    return;
  }
  const bool is_behind = shared.finished < shared.accepted;
  shared.queued_bytes += text.size();
  shared.lines.push_back(std::move(text));
  ++shared.accepted;
  shared.arrived.notify_one();
  if (is_behind) return;
  const SteadyClock::time_point began = SteadyClock::now();
  if (began - shared.second_began >= 1s) {
    shared.second_began = began;
    shared.waited = {};
  }
  if (shared.waited >= kWaitPerSecond) return;
  shared.await_all(began + (kWaitPerSecond - shared.waited));
  shared.waited += SteadyClock::now() - began;
}

uint64_t LogWriter::dropped() const {
  const ThreadLock lock(shared_->mutex);
  return shared_->dropped;
}

}  // namespace drumlin::host
