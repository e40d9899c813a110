// WriteWindow: limits the bytes of large commands that this node has under way to one leader.
//
// More bytes than keep the disks and links busy only lengthen the queues there. Attempts then time
// out and are sent again, and followers drop entries, so the rate falls as the load rises. Here the
// excess waits before anything is sent, in order of arrival.
//
// As in TCP Vegas, the window grows while answers are about as quick as without a queue, and
// shrinks otherwise. So it also fits a disk whose syncs are slow. Only for one reactor.
#pragma once

#include <cstddef>
#include <optional>

#include "base/time.h"
#include "runtime/runtime.h"

namespace drumlin::router {

class WriteWindow {
 public:
  struct Limits {
    size_t min_bytes = 2 << 20;
    size_t max_bytes = 64 << 20;
    Duration queueing = 200ms;  // allowed, besides twice the time of an answer without a queue
  };
  // `runtime` must outlive it.
  WriteWindow(Runtime& runtime, Limits limits);

  // The room for one attempt. It must not outlive the window.
  class Permit {
   public:
    Permit(WriteWindow& window, size_t bytes);
    ~Permit();
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;
    // False: there was no room in time. Yields. A command of any size gets an empty window.
    bool wait(Instant deadline, Cancellation& stop);
    // The attempt was answered, or has timed out. Other failures say nothing about the queues.
    void ended(bool answered);

   private:
    WriteWindow& window_;
    const size_t bytes_;
    bool is_first_ = false;
    std::optional<Instant> admitted_;
  };

  size_t size() const { return size_; }

 private:
  Clock& clock_;
  const Limits limits_;
  size_t size_;
  size_t in_use_ = 0;
  Duration unqueued_ = Duration::max();  // the time of an answer without a queue
  Semaphore line_;                       // held by the first that waits, so that none overtakes it
  WaitQueue room_;                       // where that one waits
};

}  // namespace drumlin::router
