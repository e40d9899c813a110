// WriteBacklog: keeps further bodies unread while many that were read still wait for the store
// (docs/decisions/0117-large-writes-wait-before-they-are-sent.md).
//
// Otherwise these would take all memory, so that downloads wait too, and a body that gets no turn
// in time would have been received and hashed for nothing. Bodies that are still arriving count
// only while the store is behind, so slow uploads delay no other request. Each user has a backlog
// of their own, because bodies for a shard without a leader stay in it until their deadline. All
// reactors use it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/concurrency/guarded.h"
#include "runtime/reactors.h"

namespace drumlin::s3 {

class WriteBacklog {
 public:
  // Smaller bodies neither wait nor count.
  static constexpr uint64_t kMinBytes = 64 << 10;

  // `memory`: what all bodies of the user may take.
  explicit WriteBacklog(uint64_t memory) : memory_(memory) {}

  // One body, which counts from its admission until this is destroyed. It must not outlive the
  // backlog.
  class Entry {
   public:
    Entry(const WriteBacklog& backlog, uint64_t size);
    ~Entry();
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

    // Before the body is read. Requests go on in order of arrival. Yields. kTimeout.
    Status await_room(Runtime& runtime, Instant deadline);
    // The body has been read, and now waits for the store. REQUIRES: await_room() has succeeded.
    void arrived();

   private:
    bool try_to_enter();

    const WriteBacklog& backlog_;
    const uint64_t size_;
    enum class State : uint8_t { kOutside, kArriving, kWaiting } state_ = State::kOutside;
  };

 private:
  struct Bytes {
    uint64_t arriving = 0;
    uint64_t waiting = 0;
  };
  bool has_room(const Bytes& bytes) const;

  const uint64_t memory_;
  mutable Guarded<Bytes> bytes_;
  mutable SharedSemaphore line_{1};  // held by the first that waits
};

class WriteBacklogs {
 public:
  explicit WriteBacklogs(uint64_t memory_of_each) : memory_(memory_of_each) {}
  // The user's backlog, which is freed with its last request. Small bodies get an unused one.
  std::shared_ptr<const WriteBacklog> of(uint64_t user, uint64_t size) const;

 private:
  const uint64_t memory_;
  const WriteBacklog unused_{0};
  mutable Guarded<std::map<uint64_t, std::weak_ptr<const WriteBacklog>>> by_user_;
};

}  // namespace drumlin::s3
