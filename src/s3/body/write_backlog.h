// WriteBacklog: keeps further bodies unread while many that were read still wait for the store
// (docs/decisions/0117-large-writes-wait-before-they-are-sent.md).
//
// Otherwise these would take all memory, so that downloads wait too, and a body that gets no turn
// in time would have been received and hashed for nothing. Bodies that are still arriving do not
// count, so a slow upload delays no other request. Each user has a backlog of their own, because
// bodies for a shard without a leader stay in it until their deadline. All reactors use it.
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

  explicit WriteBacklog(uint64_t limit) : limit_(limit) {}

  // Before a body is read. Requests go on in order of arrival. Yields. kTimeout.
  Status await_room(Runtime& runtime, uint64_t size, Instant deadline) const;

  // Counts a body while it lives. It must not outlive the backlog.
  class Entry {
   public:
    Entry(const WriteBacklog& backlog, uint64_t size);
    ~Entry();
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    const WriteBacklog& backlog_;
    const uint64_t size_;
  };

 private:
  const uint64_t limit_;
  mutable Guarded<uint64_t> bytes_;
  mutable SharedSemaphore line_{1};  // held by the first that waits
};

class WriteBacklogs {
 public:
  explicit WriteBacklogs(uint64_t limit_of_each) : limit_(limit_of_each) {}
  // The user's backlog, which is freed with its last request. Small bodies get an unused one.
  std::shared_ptr<const WriteBacklog> of(uint64_t user, uint64_t size) const;

 private:
  const uint64_t limit_;
  const WriteBacklog unused_{0};
  mutable Guarded<std::map<uint64_t, std::weak_ptr<const WriteBacklog>>> by_user_;
};

}  // namespace drumlin::s3
