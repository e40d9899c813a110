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

  // A long job, such as the listing of a large directory, may take minutes on a sound drive. Long
  // jobs get only half of the threads, so that the others still show a stall.
  enum class Length : uint8_t { kShort, kLong };
  // Returns job(disk), a Status or a Result. Yields. kUnavailable: the drive does not respond, and
  // the job may still take effect.
  template <typename Job>
  auto run(Job job, Length length = Length::kShort) {
    using Out = decltype(job(drive_->disk()));
    const auto out = std::make_shared<Out>(Status(Code::kCancelled));
    const Status ran =
        submit([out, job = std::move(job)](Drive& drive) { *out = job(drive.disk()); }, length);
    return ran.ok() ? std::move(*out) : Out(ran);
  }
  // As Drive::mount(). Yields.
  Result<uint64_t> mount();

  // Called once a second. The queue is unresponsive while a job is older than `max_ticks` ticks.
  // Counting ticks ignores times in which the whole process stood still.
  void tick(uint64_t max_ticks);
  bool unresponsive() const { return unresponsive_; }
  // The age of the oldest running job, in ticks, without the allowance of a long one.
  uint64_t oldest_job() const;
  uint64_t finished_jobs() const { return finished_; }
  size_t jobs() const { return jobs_; }  // waiting and running

 private:
  using Job = std::function<void(Drive&)>;
  struct Call;
  Status submit(Job job, Length length = Length::kShort);

  Runtime& runtime_;
  const std::shared_ptr<Drive> drive_;
  const bool releases_;
  WaitQueue turns_;
  WaitQueue long_turns_;
  std::map<uint64_t, std::shared_ptr<Call>> calls_;  // running jobs whose callers wait
  std::multiset<uint64_t> started_;                  // from when each running job ages
  uint64_t ticks_ = 0;
  uint64_t submitted_ = 0;
  uint64_t finished_ = 0;
  size_t jobs_ = 0;
  size_t long_jobs_ = 0;  // that run, or wait only for a thread
  bool unresponsive_ = false;
};

}  // namespace drumlin::drives
