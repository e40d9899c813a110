#include "replica/turns/driver.h"

#include <utility>

#include "base/concurrency/no_yield.h"

namespace drumlin::replica {
namespace {

// Enough entries to share the cost of cold caches, and too few to delay other work for long.
constexpr uint64_t kDeferredEntries = 64;
constexpr Duration kDeferredFor = 10ms;
constexpr Duration kSoon = 1ms;

}  // namespace

Driver::Driver(Services& services, Outbox& outbox)
    : services_(services),
      outbox_(outbox),
      worker_(services, [this](Group& group) { wake(group); }),
      work_(services.runtime.scheduler(), services.runtime.clock()) {}

void Driver::wake(Group& group) {
  const size_t id = group.id().value();
  if (id >= is_woken_.size()) is_woken_.resize(id + 1);
  if (is_woken_[id]) return;
  is_woken_[id] = true;
  woken_.push_back(&group);
  work_.notify_one();
}

void Driver::wake_soon(Group& group) {
  soon_.emplace(group.id(), &group);
  if (soon_until_ != kNever) return;
  soon_until_ = after(services_.runtime.clock(), kSoon);
  work_.notify_one();
}

void Driver::await_append(Group& group, Lsn lsn, uint64_t append, LogIndex last, Term term) {
  appends_.push_back(Append{lsn, &group, append, last, term});
}

void Driver::wal_durable(Lsn lsn) {
  const NoYield no_yield;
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

void Driver::begin_turns(std::vector<raft::Message>& messages) {
  const NoYield no_yield;
  const auto begin = [&] {
    for (Group* group : std::exchange(woken_, {})) {
      is_woken_[group->id().value()] = false;
      turn_.push_back(group);
      group->take_output(messages);
      outbox_.post(group->id(), messages);
    }
  };
  const size_t appends = appends_.size();
  begin();
  const bool has_company = !soon_.empty() && appends_.size() > appends;
  if (has_company || services_.runtime.clock().now() >= soon_until_) {
    for (const auto& [id, group] : std::exchange(soon_, {}))
      wake(*group);
    soon_until_ = kNever;
    begin();
  }
  outbox_.flush();
}

void Driver::finish_turn(std::vector<raft::Message>& messages) {
  const NoYield no_yield;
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
    group->take_output(messages);
    outbox_.post(group->id(), messages);
  }
  worker_.apply(turn_);
  outbox_.flush();
  turn_.clear();
}

void Driver::run(Cancellation& stop) {
  std::vector<raft::Message> messages;
  while (!stop.cancelled()) {
    if (woken_.empty() && !deferred_are_due() && services_.runtime.clock().now() < soon_until_) {
      (void)work_.wait(std::min(deferred_until_, soon_until_), &stop);
      continue;
    }
    begin_turns(messages);
    // The log and the connections begin their writes, which then overlap with applying.
    services_.runtime.scheduler().yield();
    finish_turn(messages);
    // Yields so that a busy group does not starve disk and network.
    services_.runtime.scheduler().yield();
  }
}

}  // namespace drumlin::replica
