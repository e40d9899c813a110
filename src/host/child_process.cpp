#include "host/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <ctime>
#include <utility>

#include "host/error.h"

namespace drumlin::host {
namespace {

constexpr std::array kForwardedSignals = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
constexpr std::array kHostSignals = {SIGINT, SIGTERM, SIGPIPE};  // whose handlers a Host replaces
constexpr int kKilledBySignal = 128;                             // plus the signal's number

Status cannot_start(const char* call) {
  return {Code::kExhausted,
          std::string("cannot start a process: ") + call + ": " + error_text(errno)};
}

Status open_socket_pair(Fd& ours, Fd& theirs) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return cannot_start("socketpair");
  ours = Fd(ends[0]);
  theirs = Fd(ends[1]);
  return {};
}

template <typename T>
void send_message(const Fd& socket, const T& message) {
  (void)::send(socket.get(), &message, sizeof message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

// False: the other end is closed.
template <typename T>
bool receive_message(const Fd& socket, T& message) {
  return retry_interrupted([&] { return ::recv(socket.get(), &message, sizeof message, 0); }) > 0;
}

// Ends with a null pointer. `texts` must outlive it.
std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (std::string& text : texts)
    out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

// Runs after fork() in a process with threads, so it must not allocate.
[[noreturn]] void run_watchdog(const Fd& parent, pid_t group, Instant deadline) {
  sigset_t all;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
  ::prctl(PR_SET_NAME, "lock-watchdog");
  for (;;) {
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    const Duration left =
        deadline - Instant(std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec));
    pollfd wanted{parent.get(), POLLIN, 0};
    const int ready =
        ::poll(&wanted, 1, static_cast<int>(std::clamp<int64_t>(to_ms(left) + 1, 0, 1000)));
    if (ready > 0 ? !receive_message(parent, deadline) : left <= Duration(0)) break;
  }
  ::kill(-group, SIGKILL);
  ::_exit(0);
}

void reap(pid_t child) {
  if (child > 0) (void)retry_interrupted([&] { return ::waitpid(child, nullptr, 0); });
}

}  // namespace

SignalQueue::SignalQueue() {
  ::getrlimit(RLIMIT_NOFILE, &open_files_at_start_);
  ::sigemptyset(&ignored_at_start_);
  for (int signal = 1; signal < SIGRTMIN; ++signal) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN)
      ::sigaddset(&ignored_at_start_, signal);
  }
  (void)::signal(SIGCHLD, SIG_DFL);  // while it is ignored, children leave no exit code
  ::sigemptyset(&queued_);
  ::sigaddset(&queued_, SIGCHLD);
  for (const int signal : kForwardedSignals)
    ::sigaddset(&queued_, signal);
  sigset_t blocked = queued_;
  ::sigaddset(&blocked, SIGTSTP);
  ::sigaddset(&blocked, SIGTTOU);  // lets this process take the terminal back
  ::pthread_sigmask(SIG_BLOCK, &blocked, &blocked_at_start_);
}

int SignalQueue::next() const {
  const int signal = retry_interrupted([this] { return ::sigwaitinfo(&queued_, nullptr); });
  return signal == SIGCHLD || ::sigismember(&ignored_at_start_, signal) != 0 ? 0 : signal;
}

void SignalQueue::interrupt() {
  ::kill(::getpid(), SIGCHLD);
}

Result<std::unique_ptr<ChildProcess>> ChildProcess::start(
    const std::vector<std::string>& command, const std::map<std::string, std::string>& environment,
    const SignalQueue& signals, Instant deadline) {
  std::vector<std::string> arguments = command;
  std::vector<std::string> variables;
  variables.reserve(environment.size());
  for (const auto& [name, value] : environment)
    variables.emplace_back(name).append("=").append(value);
  const std::vector<char*> argv = pointers_to(arguments);
  const std::vector<char*> envp = pointers_to(variables);
  Fd to_program;
  Fd to_parent;
  DRUMLIN_TRY(open_socket_pair(to_program, to_parent));
  std::unique_ptr<ChildProcess> out(new ChildProcess());
  out->program_ = ::fork();
  if (out->program_ < 0) return cannot_start("fork");
  int error = 0;
  if (out->program_ == 0) {
    to_program.reset();
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // in case the watchdog is killed together with the parent
    if (!receive_message(to_parent, error)) ::_exit(1);  // it comes once the watchdog runs
    for (const int signal : kHostSignals)
      (void)::signal(signal,
                     ::sigismember(&signals.ignored_at_start_, signal) != 0 ? SIG_IGN : SIG_DFL);
    ::pthread_sigmask(SIG_SETMASK, &signals.blocked_at_start_, nullptr);
    ::setrlimit(RLIMIT_NOFILE, &signals.open_files_at_start_);
    ::execvpe(argv[0], argv.data(), envp.data());
    send_message(to_parent, errno);
    ::_exit(1);
  }
  to_parent.reset();
  if (::setpgid(out->program_, out->program_) != 0) return cannot_start("setpgid");
  DRUMLIN_TRY(out->start_watchdog(deadline));
  send_message(to_program, error);
  if (!receive_message(to_program, error)) return out;
  return Status(error == ENOENT ? Code::kNotFound : Code::kPermissionDenied,
                "cannot run " + command.front() + ": " + error_text(error));
}

Status ChildProcess::start_watchdog(Instant deadline) {
  Fd to_parent;
  DRUMLIN_TRY(open_socket_pair(to_watchdog_, to_parent));
  watchdog_ = ::fork();
  if (watchdog_ < 0) return cannot_start("fork");
  if (watchdog_ == 0) {
    to_watchdog_.reset();
    run_watchdog(to_parent, program_, deadline);
  }
  // There a signal to this process's group misses it, and it keeps the group's number in use.
  if (::setpgid(watchdog_, program_) != 0) return cannot_start("setpgid");
  return {};
}

ChildProcess::~ChildProcess() {
  if (program_ <= 0) return;
  send_signal(SIGKILL);
  ::kill(program_, SIGKILL);  // it may have left its group
  if (watchdog_ > 0) ::kill(watchdog_, SIGKILL);
  if (terminal_.valid()) ::tcsetpgrp(terminal_.get(), ::getpgrp());
  reap(watchdog_);
  reap(program_);
}

void ChildProcess::set_deadline(Instant deadline) {
  send_message(to_watchdog_, deadline);
}

void ChildProcess::send_signal(int signal) const {
  ::kill(-program_, signal);
}

void ChildProcess::terminate() const {
  send_signal(SIGTERM);
  send_signal(SIGCONT);
}

std::optional<int> ChildProcess::poll() {
  const auto program = static_cast<id_t>(program_);
  siginfo_t stop{};
  if (::waitid(P_PID, program, &stop, WSTOPPED | WNOHANG) == 0 && stop.si_pid != 0)
    on_stop(stop.si_status);
  siginfo_t end{};
  if (::waitid(P_PID, program, &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_pid == 0)
    return std::nullopt;
  return end.si_code == CLD_EXITED ? end.si_status : kKilledBySignal + end.si_status;
}

// The terminal changes hands only on demand, since other programs of a pipeline may need it.
void ChildProcess::on_stop(int signal) {
  if (signal == SIGTTIN || signal == SIGTTOU) {
    Fd terminal(::open("/dev/tty", O_RDWR | O_CLOEXEC));
    if (terminal.valid() && ::tcgetpgrp(terminal.get()) == ::getpgrp() &&
        ::tcsetpgrp(terminal.get(), program_) == 0) {
      terminal_ = std::move(terminal);
    }
  }
  // After Ctrl-Z the shell would not get the terminal back, since it waits for this process.
  if (terminal_.valid() && signal != SIGSTOP) send_signal(SIGCONT);
}

}  // namespace drumlin::host
