#include "cli/data/lock.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text/uri.h"
#include "base/text/utf8.h"
#include "cli/api_call.h"
#include "cli/data/lock_client.h"
#include "cli/data/long_command.h"
#include "cli/data/remotes.h"
#include "cli/shell/units.h"
#include "host/child_process.h"
#include "host/host.h"

namespace drumlin::cli {
namespace {

constexpr Duration kLockRetryDelay = 200ms;
constexpr Duration kLockRequestTime = 5s;
constexpr Duration kLockFirstAnswerTime = 10s;
constexpr size_t kShownHolderBytes = 200;
constexpr int kCannotRun = 126;
constexpr int kNoSuchProgram = 127;
constexpr int kEndedBySignal = 128;  // plus the signal's number

// One run of the command. A fiber receives signals, another sends the requests that acquire and
// renew the lock, and run() waits for what they find.
class LockRun {
 public:
  LockRun(Runtime& runtime, const transfer::Remote& node, const LockCommand& command,
          const host::SignalQueue& signals)
      : runtime_(runtime),
        command_(command),
        signals_(signals),
        ttl_(std::chrono::milliseconds(command.ttl_ms)),
        api_(runtime, transfer::connector(runtime, node), node.basic_credentials()),
        lock_(api_,
              "/v1/kv/" + percent_encode(command.name, false) + "/" + percent_encode(command.key),
              ttl_),
        changed_(runtime.scheduler(), runtime.clock()) {}

  // Returns the exit code.
  int run();

 private:
  Instant now() const { return runtime_.clock().now(); }
  // The lock may expire `ttl_` after its last confirmed renewal. By then the command must be gone.
  Instant renew_at() const { return lock_.confirmed() + ttl_ / 4; }
  Instant terminate_at() const { return lock_.confirmed() + ttl_ / 4 * 3; }
  Duration time_to_exit() const { return ttl_ / 5; }
  // A connection that has stalled must leave time for another attempt.
  Duration renewal_timeout() const { return std::min(ttl_ / 4, kLockRequestTime); }

  void receive_signals();
  Result<bool> acquire();
  Result<bool> try_acquire();
  void keep_renewing();
  int run_command();
  void release();
  std::string describe_holder() const;

  Runtime& runtime_;
  const LockCommand& command_;
  const host::SignalQueue& signals_;
  const Duration ttl_;
  client::ApiClient api_;
  LockClient lock_;
  WaitQueue changed_;
  std::optional<Result<bool>> acquired_;
  std::unique_ptr<host::ChildProcess> child_;  // while the command runs
  int signal_ = 0;                             // the last one that came while it did not
  bool lost_ = false;
  bool expired_ = false;       // a renewal was answered too late
  std::string renewal_error_;  // of the last attempt
  bool ending_ = false;        // no more requests but the release
  bool done_ = false;
};

void LockRun::receive_signals() {
  while (!done_) {
    const int signal = runtime_.offload([&] { return signals_.next(); });
    if (signal != 0 && child_ != nullptr) child_->send_signal(signal);
    if (signal != 0 && child_ == nullptr) signal_ = signal;
    changed_.notify_all();
  }
}

std::string LockRun::describe_holder() const {
  const std::string& name = lock_.holder();
  const bool readable = !name.empty() && name.size() <= kShownHolderBytes && valid_utf8(name);
  return readable ? quote_for_terminal(name) : "another client";
}

// A first renewal shows that the cluster can renew at all, which it cannot during an upgrade. It
// also restores the time to live after a slow or lost answer.
Result<bool> LockRun::try_acquire() {
  DRUMLIN_ASSIGN(bool held, lock_.try_acquire(kLockRequestTime));
  if (held && !ending_) {
    DRUMLIN_ASSIGN(held, lock_.renew(kLockRequestTime));
    if (held && now() >= renew_at())
      return Status(Code::kUnavailable, "the node answers too slowly for this --ttl");
  }
  return held;
}

// False: the time limit has passed.
Result<bool> LockRun::acquire() {
  const Instant limit =
      command_.timeout_ms ? now() + std::chrono::milliseconds(*command_.timeout_ms) : kNever;
  // Until the node has answered once, its address may be wrong.
  const Instant first_answer_by = now() + kLockFirstAnswerTime;
  bool announced = false;
  bool failing = false;
  while (!ending_) {
    auto held = try_acquire();
    if (held.ok() && (*held || now() >= limit || ending_)) return held;
    if (held.ok() && !std::exchange(announced, true))
      print_notice(fmt::format("waiting for the lock, which {} holds", describe_holder()));
    const Status step = held.ok() ? lock_.await_release(limit - now()) : held.status();
    const bool failed_before = std::exchange(failing, !step.ok());
    if (step.ok()) continue;
    const bool unreachable = !api_.has_answered() && now() >= first_answer_by;
    if (!step.is(Code::kUnavailable) || unreachable || now() >= limit) return step;
    if (!failed_before) print_notice(step.message() + ". Trying again");
    (void)runtime_.sleep_for(kLockRetryDelay);
  }
  return false;
}

void LockRun::keep_renewing() {
  Instant next = renew_at();
  while (runtime_.sleep_until(next).ok() && !ending_) {
    const Instant latest = terminate_at();
    const auto held = lock_.renew(renewal_timeout());
    if (ending_) return;
    // After a pause of this process the watchdog may have killed the command.
    if (now() >= latest) {
      expired_ = true;
      changed_.notify_all();
      return;
    }
    if (!held.ok()) {
      renewal_error_ = held.status().message();
      next = now() + std::min(kLockRetryDelay, ttl_ / 20);
    } else if (*held) {
      renewal_error_.clear();
      child_->set_deadline(terminate_at() + time_to_exit());
      next = renew_at();
    } else {
      lost_ = true;
      changed_.notify_all();
      return;
    }
  }
}

int LockRun::run_command() {
  auto environment = host::environment();
  environment[std::string(server::kLockTokenVariable)] = std::to_string(lock_.token());
  auto started = host::ChildProcess::start(command_.command, environment, signals_,
                                           terminate_at() + time_to_exit());
  if (!started.ok()) {
    print_notice(started.status().message());
    return started.is(Code::kNotFound) ? kNoSuchProgram : kCannotRun;
  }
  child_ = std::move(*started);
  runtime_.spawn("renew", [this] { keep_renewing(); });
  // The time comes first: after a pause of this process the watchdog has killed the command.
  while (!lost_ && !expired_ && now() < terminate_at()) {
    if (const auto code = child_->poll()) {
      // The pause may have begun after the clock was read, which only happens at a wait.
      runtime_.sleep_for(1ms).ignore();
      if (now() < terminate_at() + time_to_exit()) return *code;
      break;
    }
    (void)changed_.wait(terminate_at());
  }
  ending_ = true;
  child_->set_deadline(std::min(now(), terminate_at()) + time_to_exit());
  child_->terminate();
  const std::string cause = renewal_error_.empty() ? "" : " (" + renewal_error_ + ")";
  print_notice((lost_ ? "the lock is lost" : "the lock could not be renewed in time" + cause) +
               ": stopping the command");
  const Instant kill_at = now() + time_to_exit();
  while (!child_->poll() && changed_.wait(kill_at) == Wake::kNotified) {
  }
  return kLockLost;
}

void LockRun::release() {
  if (lost_) return;
  const Instant limit = now() + std::min(ttl_, 2 * kLockRequestTime);
  const int signal = std::exchange(signal_, 0);
  auto held = lock_.release(renewal_timeout());
  const bool retries = signal == 0 && api_.has_answered();
  while (held.is(Code::kUnavailable) && retries && now() < limit && signal_ == 0) {
    (void)runtime_.sleep_for(kLockRetryDelay);
    held = lock_.release(renewal_timeout());
  }
  if (!held.ok()) {
    print_notice("the lock may stay until it expires: " + held.status().message());
  } else if (!*held) {
    print_notice("the lock was gone before it was released");
  }
}

int LockRun::run() {
  runtime_.spawn("signals", [this] { receive_signals(); });
  runtime_.spawn("acquire", [this] {
    acquired_.emplace(acquire());
    changed_.notify_all();
  });
  while (!acquired_ && signal_ == 0)
    (void)changed_.wait();
  int code = kLockBusy;
  if (signal_ != 0) {
    code = kEndedBySignal + signal_;
  } else if (!acquired_->ok()) {
    code = print_error(acquired_->status());
  } else if (**acquired_) {
    code = run_command();
  } else {
    print_notice(fmt::format("{} holds the lock", describe_holder()));
  }
  ending_ = true;
  child_.reset();
  release();
  done_ = true;
  host::SignalQueue::interrupt();
  return code;
}

}  // namespace

int run_lock(const Settings& settings, const LockCommand& command) {
  const host::SignalQueue signals;
  auto created = host::Host::create({});
  if (!created.ok()) return print_error(created.status());
  // These outlive the fibers, which are killed at the end of run().
  std::optional<transfer::Remote> node;
  std::optional<LockRun> run;
  return (*created)->run([&](Runtime& runtime, Cancellation& /*stop*/) {
    auto own = own_remote(runtime, settings, transfer::Remote::Api::kKeyValue);
    if (!own.ok()) return print_error(own.status());
    return run.emplace(runtime, node.emplace(std::move(*own)), command, signals).run();
  });
}

}  // namespace drumlin::cli
