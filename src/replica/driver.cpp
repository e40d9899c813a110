#include "replica/driver.h"

#include <utility>

namespace drumlin::replica {
namespace {

// Enough entries to share the cost of cold caches, and too few to delay other work for long.
constexpr uint64_t kDeferredEntries = 64;
constexpr Duration kDeferredFor = 10ms;

}  // namespace

Driver::Driver(Services& services, Outbox& outbox)
    : services_(services),
      outbox_(outbox),
      work_(services.runtime.scheduler(), services.runtime.clock()) {}

void Driver::wake(Group& group) {
  if (std::exchange(is_woken_[group.id()], true)) return;
  woken_.push_back(&group);
  work_.notify_one();
}

void Driver::await_append(Group& group, Lsn lsn, uint64_t append, LogIndex last, Term term) {
  appends_.push_back(Append{lsn, &group, append, last, term});
}

void Driver::wal_durable(Lsn lsn) {
  while (!appends_.empty() && appends_.front().lsn <= lsn) {
    const Append done = appends_.front();
    appends_.pop_front();
    done.group->appended(done.append, done.last, done.term);
  }
}

bool Driver::deferred_are_due() const {
  uint64_t entries = 0;
  for (const auto& [id, group] : deferred_)
    entries +=
        group->core().commit().value() - std::min(group->core().commit(), group->applied()).value();
  return entries >= kDeferredEntries || services_.runtime.clock().now() >= deferred_until_;
}

void Driver::finish_turn(std::vector<raft::Message>& messages) {
  std::erase_if(turn_, [this](Group* group) {
    if (group->core().role() == raft::Role::kLeader) return false;
    if (group->has_work()) deferred_.emplace(group->id(), group);
    return true;
  });
  if (deferred_are_due()) {
    for (const auto& [id, group] : std::exchange(deferred_, {}))
      turn_.push_back(group);
    deferred_until_ = kNever;
  } else if (!deferred_.empty() && deferred_until_ == kNever) {
    deferred_until_ = after(services_.runtime.clock(), kDeferredFor);
  }
  for (Group* group : turn_) {
    group->pump(messages);
    outbox_.post(group->id(), messages);
  }
  outbox_.flush();
  turn_.clear();
}

void Driver::run(Cancellation& stop) {
  std::vector<raft::Message> messages;
  while (!stop.cancelled()) {
    if (woken_.empty() && !deferred_are_due()) {
      (void)work_.wait(deferred_until_, &stop);
      continue;
    }
    turn_.swap(woken_);
    for (Group* group : turn_) {
      is_woken_[group->id()] = false;
      group->take_output(messages);
      outbox_.post(group->id(), messages);
    }
    outbox_.flush();
    // The log and the connections begin their writes, which then overlap with applying.
    services_.runtime.scheduler().yield();
    finish_turn(messages);
    // Yields so that a busy group does not starve disk and network.
    services_.runtime.scheduler().yield();
  }
}

}  // namespace drumlin::replica
