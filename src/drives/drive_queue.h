// DriveQueue: runs jobs on one drive, a few at a time, and releases their callers if the drive
// stops responding. A job may therefore outlive its call, and must own all that it uses.
//
// All calls run on the first reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "runtime/runtime.h"

namespace drumlin::drives {

class DriveQueue : public std::enable_shared_from_this<DriveQueue> {
 public:
  // `releases`: false for the system drive, without which the node cannot go on anyway.
  DriveQueue(Runtime& runtime, std::shared_ptr<Drive> drive, bool releases);

  // Returns job(disk), a Status or a Result. Yields. kUnavailable: the drive does not respond, and
  // the job may still take effect.
  template <typename Job>
  auto run(Job job) {
    using Out = decltype(job(drive_->disk()));
    const auto out = std::make_shared<Out>(Status(Code::kCancelled));
    const Status ran =
        submit([out, job = std::move(job)](Drive& drive) { *out = job(drive.disk()); });
    return ran.ok() ? std::move(*out) : Out(ran);
  }
  // As Drive::mount(). Yields.
  Result<uint64_t> mount();

  // Called once a second. The queue is unresponsive while a job is older than `patience` ticks.
  // Counting ticks ignores times in which the whole process stood still.
  void tick(uint64_t patience);
  bool unresponsive() const { return unresponsive_; }
  // Of the oldest running job, in ticks.
  uint64_t oldest_job() const { return started_.empty() ? 0 : ticks_ - *started_.begin(); }
  size_t jobs() const { return jobs_; }  // waiting and running

 private:
  using Job = std::function<void(Drive&)>;
  struct Call;
  Status submit(Job job);

  Runtime& runtime_;
  const std::shared_ptr<Drive> drive_;
  const bool releases_;
  WaitQueue turns_;
  std::map<uint64_t, std::shared_ptr<Call>> calls_;  // running jobs whose callers wait
  std::multiset<uint64_t> started_;                  // the tick at which each running job began
  uint64_t ticks_ = 0;
  uint64_t submitted_ = 0;
  size_t jobs_ = 0;
  bool unresponsive_ = false;
};

}  // namespace drumlin::drives
