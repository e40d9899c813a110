#include "drives/drive_queue.h"

#include <algorithm>

namespace drumlin::drives {
namespace {

// As many as a drive has threads, so that the age of a job is the time that the device has taken.
constexpr size_t kRunningJobs = 8;
constexpr uint64_t kTicksOfALongJob = 600;

Status no_response() {
  return {Code::kUnavailable, "the drive does not respond"};
}

}  // namespace

struct DriveQueue::Call {
  explicit Call(Runtime& runtime) : changed(runtime.scheduler(), runtime.clock()) {}
  WaitQueue changed;
  bool done = false;
};

DriveQueue::DriveQueue(Runtime& runtime, std::shared_ptr<Drive> drive, bool releases)
    : runtime_(runtime),
      drive_(std::move(drive)),
      releases_(releases),
      turns_(runtime.scheduler(), runtime.clock()),
      long_turns_(runtime.scheduler(), runtime.clock()) {}

Result<uint64_t> DriveQueue::mount() {
  const auto out = std::make_shared<Result<uint64_t>>(Status(Code::kCancelled));
  DRUMLIN_TRY(submit([out](Drive& drive) { *out = drive.mount(); }));
  return *out;
}

uint64_t DriveQueue::oldest_job() const {
  return started_.empty() ? 0 : ticks_ - std::min(ticks_, *started_.begin());
}

Status DriveQueue::submit(Job job, Length length) {
  const auto self = shared_from_this();
  const size_t is_long = length == Length::kLong ? 1 : 0;
  ++jobs_;
  while (long_jobs_ + is_long > kRunningJobs / 2 && !unresponsive_)
    (void)long_turns_.wait();
  long_jobs_ += is_long;
  while (started_.size() >= kRunningJobs && !unresponsive_)
    (void)turns_.wait();
  if (unresponsive_) {
    --jobs_;
    long_jobs_ -= is_long;
    return no_response();
  }
  const auto started = started_.insert(ticks_ + is_long * kTicksOfALongJob);
  auto execute = [self, started, is_long, job = std::move(job)] {
    self->drive_->run([&] { job(*self->drive_); });
    self->started_.erase(started);
    --self->jobs_;
    ++self->finished_;
    self->turns_.notify_one();
    self->long_jobs_ -= is_long;
    if (is_long != 0) self->long_turns_.notify_one();
  };
  if (!releases_ || runtime_.scheduler().crowded()) {
    execute();
    return {};
  }
  const uint64_t number = ++submitted_;
  const auto call = calls_[number] = std::make_shared<Call>(runtime_);
  runtime_.spawn("drive job", [call, execute = std::move(execute)] {
    execute();
    call->done = true;
    call->changed.notify_all();
  });
  while (!call->done && !unresponsive_)
    (void)call->changed.wait();
  calls_.erase(number);
  return call->done ? Status() : no_response();
}

// The queue responds again only after all jobs have ended. Until then a job whose caller was
// released could still change a file that a later caller relies on.
void DriveQueue::tick(uint64_t max_ticks) {
  ++ticks_;
  if (unresponsive_) {
    unresponsive_ = !started_.empty() || !calls_.empty();
  } else if (releases_ && oldest_job() > max_ticks) {
    runtime_.probe("drives.unresponsive");
    unresponsive_ = true;
    turns_.notify_all();
    long_turns_.notify_all();
    for (const auto& [number, call] : calls_)
      call->changed.notify_all();
  }
}

}  // namespace drumlin::drives
