#include "replica/driver.h"

#include <utility>

namespace drumlin::replica {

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

void Driver::run(Cancellation& stop) {
  std::vector<Group*> turn;
  std::vector<raft::Message> messages;
  while (!stop.cancelled()) {
    if (woken_.empty()) {
      (void)work_.wait(kNever, &stop);
      continue;
    }
    turn.swap(woken_);
    for (Group* group : turn) {
      is_woken_[group->id()] = false;
      in_turn_ = group->id();
      group->pump(messages);
      in_turn_.reset();
      outbox_.post(group->id(), messages);
    }
    turn.clear();
    outbox_.flush();
    // Yields so that a busy group does not starve disk and network.
    services_.runtime.scheduler().yield();
  }
}

}  // namespace drumlin::replica
