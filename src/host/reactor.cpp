#include "host/reactor.h"

#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "host/error.h"

namespace drumlin::host {
namespace {

// After so many fibers sockets and timers are looked at again, even if more fibers are ready.
constexpr size_t kFibersPerTurn = 128;
constexpr size_t kEventsPerTurn = 256;
constexpr Duration kLongestWait = std::chrono::hours(1);

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr size_t kStackBytes = 1024 * 1024;  // instrumented frames are several times larger
#else
constexpr size_t kStackBytes = 256 * 1024;
#endif

#ifdef __SANITIZE_THREAD__
// ThreadSanitizer defers a handler until the interrupted fiber calls a library function, and loses
// the signal if that fiber ends first. While this object exists, the kernel keeps these signals
// pending, or gives them to a thread without fibers.
class BlockedSignals {
 public:
  BlockedSignals() {
    sigset_t blocked;
    ::sigemptyset(&blocked);
    for (const int signal : {SIGHUP, SIGINT, SIGTERM})
      ::sigaddset(&blocked, signal);
    ::pthread_sigmask(SIG_BLOCK, &blocked, &former_);
  }
  ~BlockedSignals() { ::pthread_sigmask(SIG_SETMASK, &former_, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t former_{};
};
#endif

Duration read_clock(clockid_t id) {
  timespec t{};
  DRUMLIN_CHECK_EQ(::clock_gettime(id, &t), 0);
  return std::chrono::seconds(t.tv_sec) + std::chrono::nanoseconds(t.tv_nsec);
}

Scheduler::Options scheduler_options(size_t max_fibers) {
  Scheduler::Options options;
  options.stack_bytes = kStackBytes;
  options.max_fibers = max_fibers;
  // A list or batch takes a fiber for each partition, and mapping a stack costs more than their work.
  options.pooled_stacks = 1280;
  return options;
}

}  // namespace

Reactor::Reactor(size_t max_fibers) : scheduler_(scheduler_options(max_fibers)) {
  read_clocks();
}

Status Reactor::open() {
  epoll_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  if (epoll_.valid()) bell_ = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (bell_.valid()) return watch(bell_.get(), EPOLLIN, *this);
  return {is_exhausted(errno) ? Code::kExhausted : Code::kIo, "epoll: " + error_text(errno)};
}

void Reactor::arm(Timer& timer, Instant at) {
  if (at == kNever) {
    timer.disarm();
  } else {
    timers_.arm(timer, std::max(at, now_));
  }
}

Status Reactor::watch(int fd, uint32_t events, Watch& watch) {
  epoll_event event{};
  event.events = events | EPOLLET;
  event.data.ptr = &watch;
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) == 0) return {};
  return {Code::kExhausted, "epoll: " + error_text(errno)};
}

void Reactor::unwatch(int fd) {
  DRUMLIN_CHECK_EQ(::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr), 0);
}

void Reactor::post(std::function<void()> task) {
  bool waits = false;
  {
    const ThreadLock lock(mutex_);
    posted_.push_back(std::move(task));
    waits = std::exchange(waiting_, false);
  }
  if (waits) DRUMLIN_CHECK_EQ(::eventfd_write(bell_.get(), 1), 0);
}

// The bell needs no read: each write is a new edge, and its counter of 64 bits never fills. libuv
// relies on that too (its pull request 4400).
void Reactor::ready(uint32_t /*events*/) {}

bool Reactor::may_wait() {
  const ThreadLock lock(mutex_);
  waiting_ = posted_.empty();
  return waiting_;
}

void Reactor::run_posted() {
  {
    const ThreadLock lock(mutex_);
    waiting_ = false;
    running_.swap(posted_);
  }
  for (const auto& task : running_)
    task();
  running_.clear();
}

void Reactor::drop_posted() {
  {
    const ThreadLock lock(mutex_);
    running_.swap(posted_);
  }
  running_.clear();
}

Duration Reactor::cpu_time_of_this_thread() {
  return read_clock(CLOCK_THREAD_CPUTIME_ID);
}

void Reactor::turn() {
  poll();
  run_posted();
  fire_due();
#ifdef __SANITIZE_THREAD__
  const BlockedSignals blocked;
#endif
  for (size_t i = 0; i < kFibersPerTurn && scheduler_.run_one(); ++i) {
  }
}

Duration Reactor::patience() const {
  if (!scheduler_.idle()) return {};
  if (timers_.empty()) return kLongestWait;
  // The fibers of the last turn took time that now_ does not know of.
  const Duration left = timers_.top().at() - Instant(read_clock(CLOCK_MONOTONIC));
  return std::clamp(left, Duration(), kLongestWait);
}

void Reactor::poll() {
  std::array<epoll_event, kEventsPerTurn> events;
  Duration wait = patience();
  if (wait != Duration() && !may_wait()) wait = {};
  // epoll_wait() counts whole milliseconds, too coarse for the log's group commit.
  if (wait != Duration() && wait < 1ms) {
    pollfd any{epoll_.get(), POLLIN, 0};
    const timespec timeout{0, std::exchange(wait, {}).count()};
    DRUMLIN_CHECK(::ppoll(&any, 1, &timeout, nullptr) >= 0 || errno == EINTR,
                  "ppoll: ", error_text(errno));
  }
  // Rounded up: woken too early, the loop would spin until the timer is due.
  const int wait_ms = static_cast<int>(to_ms(wait + 1ms - 1ns));
  const int n = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), wait_ms);
  DRUMLIN_CHECK(n >= 0 || errno == EINTR, "epoll_wait: ", error_text(errno));
  read_clocks();
  for (int i = 0; i < n; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    static_cast<Watch*>(event.data.ptr)->ready(event.events);
  }
}

void Reactor::read_clocks() {
  now_ = Instant(read_clock(CLOCK_MONOTONIC));
  wall_ = WallTime(read_clock(CLOCK_REALTIME));
}

void Reactor::fire_due() {
  // A timer armed by one that fires waits for the next turn.
  for (size_t n = timers_.size(); n > 0 && !timers_.empty() && timers_.top().at() <= now_; --n) {
    timers_.pop().fire();
  }
}

}  // namespace drumlin::host
