// ShardJobs: a readers-writer lock on the state of one shard, for offload jobs. Several jobs may
// read the state, or one may change it; jobs are admitted in order of arrival. It also tells what
// the reactor may do with the state meanwhile.
//
// Only running jobs block the reactor, not waiting ones. Otherwise one read from the disk would
// send all later requests into the queue, which under load would never drain.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "runtime/runtime.h"
#include "runtime/sync.h"

namespace drumlin::replica {

class ShardJobs {
 public:
  // Fewer than the threads for jobs, so that one shard cannot occupy them all.
  static constexpr size_t kMaxReading = 2;

  // Released by its destructor.
  class [[nodiscard]] Permit {
   public:
    Permit(Permit&& other) noexcept
        : jobs_(std::exchange(other.jobs_, nullptr)), permits_(other.permits_) {}
    Permit& operator=(Permit&&) = delete;
    ~Permit() {
      if (jobs_ == nullptr) return;
      (permits_ == kMaxReading ? jobs_->changing_ : jobs_->reading_)--;
      jobs_->permits_.release(permits_);
    }

   private:
    friend class ShardJobs;
    Permit(ShardJobs& jobs, size_t permits) : jobs_(&jobs), permits_(permits) {
      (permits == kMaxReading ? jobs.changing_ : jobs.reading_)++;
    }
    ShardJobs* jobs_;
    size_t permits_;
  };

  explicit ShardJobs(Runtime& runtime)
      : permits_(runtime.scheduler(), runtime.clock(), kMaxReading) {}

  // Both may yield. kTimeout.
  Result<Permit> to_read(Instant deadline) {
    DRUMLIN_TRY(permits_.acquire(1, deadline));
    return Permit(*this, 1);
  }
  Permit to_change() {
    DRUMLIN_CHECK(permits_.acquire(kMaxReading).ok());
    return {*this, kMaxReading};
  }
  std::optional<Permit> try_to_change() {
    if (!permits_.try_acquire(kMaxReading)) return std::nullopt;
    return Permit(*this, kMaxReading);
  }

  bool reactor_may_read() const { return changing_ == 0; }
  bool reactor_may_change() const { return changing_ == 0 && reading_ == 0; }

 private:
  Semaphore permits_;
  size_t reading_ = 0;
  size_t changing_ = 0;
};

}  // namespace drumlin::replica
