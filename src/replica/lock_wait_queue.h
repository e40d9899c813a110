// LockWaitQueue: the requests of one shard that wait for locks held by transactions
// (shard/txn/locks.h). Only in the leader's memory: after a change of leader the callers retry.
//
// The writes of a key are served in order of arrival. So no write starves, and when a key is
// unlocked, only one command is proposed instead of all that wait for the key. Reads are not
// queued. A read waits for the transactions that were prepared when it arrived, and sees the state
// before later ones. A command that locks a range has its place in the order of each key in it.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "observe/metrics.h"
#include "runtime/runtime.h"
#include "runtime/sync.h"
#include "shard/txn/locks.h"

namespace drumlin::replica {

class LockWaitQueue {
 public:
  using Locks = std::function<const shard::Locks&()>;  // the locks of the current state
  // `waited` records how long each request has waited, in seconds.
  LockWaitQueue(Runtime& runtime, observe::Histogram& waited, Locks locks)
      : runtime_(runtime),
        waited_(waited),
        locks_(std::move(locks)),
        ended_(runtime.scheduler(), runtime.clock()) {}

  // A write's position in the queues of its keys. The destructor leaves the queues.
  class Ticket {
   public:
    Ticket(LockWaitQueue& owner, std::vector<shard::Claim> claims);
    ~Ticket();
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    // Yields until the locks are free and this ticket is first, or until interrupt(). kUnavailable:
    // the deadline has passed.
    Status wait(Instant deadline);
    Duration waited() const { return waited_; }  // in all calls of wait()

   private:
    friend class LockWaitQueue;
    bool first() const;
    bool range_conflicts_with(const std::vector<shard::Claim>& claims) const;
    LockWaitQueue& owner_;
    const std::vector<shard::Claim> claims_;
    const Instant since_;
    const uint64_t interrupts_;
    const uint64_t arrival_;  // tickets are numbered in order of arrival
    const bool has_range_;
    Duration waited_{};
    WaitQueue wakeup_;
  };

  // Whether a write with these claims would have to wait now.
  bool blocks(const std::vector<shard::Claim>& claims) const;
  // Whether a queued command wants one of these keys, or a range that conflicts with them.
  bool is_awaited(const std::vector<shard::Claim>& claims) const;
  bool has_waiters() const { return !queues_.empty() || !reads_.empty(); }
  // Whether no lock is held and no write is queued.
  bool free() const { return queues_.empty() && locks_().free(); }

  // Yields until no transaction that is prepared now will change what the query reads. kTimeout;
  // kNotLeader after interrupt().
  Status await_writers(std::string_view query, Instant deadline);

  // A locked claim, its holders and the requests that wait for it.
  struct Wait {
    shard::Claim claim;  // what the requests wait for
    std::vector<txn::TransactionId> holders;
    size_t requests = 0;
    Instant since;  // arrival of the first request
  };
  std::vector<Wait> waits() const;

  // Keys have been unlocked.
  void unlocked();
  // Wakes all waiters, whose requests are then refused: this node has lost the leadership, or is
  // stopping.
  void interrupt();

 private:
  // A read that waits for the end of one transaction.
  struct Read {
    std::vector<shard::Claim> claims;
    txn::TransactionId writer;
    Instant since;
  };
  class ReadRegistration;
  void wake_first();
  Runtime& runtime_;
  observe::Histogram& waited_;
  const Locks locks_;
  std::map<std::string, std::list<Ticket*>, std::less<>> queues_;  // by lock_name()
  std::list<Ticket*> with_ranges_;  // in order of arrival; these are in `queues_`, too
  uint64_t arrivals_ = 0;
  std::list<Read*> reads_;
  uint64_t interrupts_ = 0;
  WaitQueue ended_;
};

}  // namespace drumlin::replica
