#include "host/processes/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <ctime>

#include "base/check.h"
#include "host/error.h"

namespace drumlin::host {
namespace {

sigset_t signals_of_parent() {
  sigset_t out{};
  ::sigemptyset(&out);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP})
    ::sigaddset(&out, signal);
  return out;
}

timespec as_timeout(Duration wait) {
  return {wait / 1s, (wait % 1s).count()};
}

struct SocketPair {
  Fd parent;
  Fd child;
};

Result<SocketPair> new_socket_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Status(Code::kExhausted, "cannot start a process: socketpair: " + error_text(errno));
  return SocketPair{Fd(ends[0]), Fd(ends[1])};
}

// As exec would. Otherwise a child that is stuck would keep the listeners of the others open.
void close_descriptors_of_parent(int kept, int also_kept) {
  constexpr int kMaxDescriptors = 1024;  // far more than a parent has
  for (int fd = STDERR_FILENO + 1; fd < kMaxDescriptors; ++fd) {
    if (fd != kept && fd != also_kept && ::fcntl(fd, F_GETFD) == FD_CLOEXEC) ::close(fd);
  }
}

[[noreturn]] void run_subprocess(pid_t parent, const MessagePipe& pipe,
                                 const std::function<int(const MessagePipe&)>& main) {
  // The parent may have ended before the first call.
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(1);
  (void)std::signal(SIGHUP, SIG_IGN);
  (void)std::signal(SIGTERM, SIG_DFL);
  const sigset_t blocked = signals_of_parent();
  ::pthread_sigmask(SIG_UNBLOCK, &blocked, nullptr);
  const int code = main(pipe);
  (void)std::fflush(nullptr);
  ::_exit(code);
}

}  // namespace

bool MessagePipe::send(std::string_view message) const {
  if (message.empty() || message.size() > kMaxBytes) return false;
  return retry_interrupted([&] {
           return ::send(socket_.get(), message.data(), message.size(),
                         MSG_DONTWAIT | MSG_NOSIGNAL);
         }) >= 0;
}

std::optional<std::string> MessagePipe::receive(Duration wait) const {
  if (wait > Duration(0)) {
    pollfd readable{socket_.get(), POLLIN, 0};
    const timespec timeout = as_timeout(wait);
    (void)::ppoll(&readable, 1, &timeout, nullptr);
  }
  const auto peek = [this] {
    return ::recv(socket_.get(), nullptr, 0, MSG_DONTWAIT | MSG_PEEK | MSG_TRUNC);
  };
  ssize_t size = peek();
  // A peer that ends with unread messages causes this error once, before its own last ones.
  if (size < 0 && errno == ECONNRESET) size = peek();
  if (size <= 0) return std::nullopt;
  std::string out(static_cast<size_t>(size), '\0');
  if (::recv(socket_.get(), out.data(), out.size(), MSG_DONTWAIT) != size) return std::nullopt;
  return out;
}

ParentSignals::ParentSignals() {
  // An ignored SIGCHLD would discard the exit codes.
  (void)std::signal(SIGCHLD, SIG_DFL);
  (void)std::signal(SIGPIPE, SIG_IGN);
  const sigset_t blocked = signals_of_parent();
  DRUMLIN_CHECK_EQ(::pthread_sigmask(SIG_BLOCK, &blocked, nullptr), 0);
}

// NOLINTNEXTLINE(readability-convert-member-functions-to-static): it needs the constructor's mask
ParentSignals::Received ParentSignals::next(Duration wait) const {
  const sigset_t wanted = signals_of_parent();
  const timespec timeout = as_timeout(wait);
  const int signal = ::sigtimedwait(&wanted, nullptr, &timeout);
  return {signal == SIGINT || signal == SIGTERM ? signal : 0, signal == SIGHUP};
}

Result<Subprocess> Subprocess::start(const std::function<int(const MessagePipe&)>& main) {
  DRUMLIN_ASSIGN(SocketPair messages, new_socket_pair());
  DRUMLIN_ASSIGN(SocketPair listeners, new_socket_pair());
  // Otherwise both processes would write what is buffered.
  (void)std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return Status(Code::kExhausted, "cannot start a process: " + error_text(errno));
  if (pid == 0) {
    close_descriptors_of_parent(messages.child.get(), listeners.child.get());
    share_listeners_with_parent(listeners.child.get());
    run_subprocess(parent, MessagePipe(std::move(messages.child)), main);
  }
  return Subprocess(pid, MessagePipe(std::move(messages.parent)),
                    ChildListeners(std::move(listeners.parent)));
}

void Subprocess::ask_to_stop() const {
  if (!exit_code_) (void)::sigqueue(pid_, SIGTERM, {});
}

void Subprocess::send_hangup() const {
  if (!exit_code_) (void)::kill(pid_, SIGHUP);
}

void Subprocess::kill() {
  if (!exit_code_) (void)::kill(pid_, SIGKILL);
  listeners_.shut_down();
}

std::optional<int> Subprocess::poll() {
  int status = 0;
  if (!exit_code_ && ::waitpid(pid_, &status, WNOHANG) == pid_)
    exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  if (exit_code_) {
    listeners_.shut_down();
  } else {
    listeners_.collect();
  }
  return exit_code_;
}

std::optional<std::string> run_with_timeout(const std::function<std::string()>& work,
                                            Duration wait) {
  auto process = Subprocess::start([&](const MessagePipe& parent) {
    // A reader of this process's output waits until all that have it open are gone.
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
      ::close(stream);
    return parent.send(work()) ? 0 : 1;
  });
  if (!process.ok()) return work();
  std::optional<std::string> out = process->pipe().receive(wait);
  process->kill();
  return out;
}

Instant monotonic_now() {
  timespec now{};
  DRUMLIN_CHECK_EQ(::clock_gettime(CLOCK_MONOTONIC, &now), 0);
  return Instant(std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec));
}

}  // namespace drumlin::host
