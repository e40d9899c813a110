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
  std::vector<raft::Message> messages;
  while (!stop.cancelled()) {
    if (woken_.empty()) {
      (void)work_.wait(kNever, &stop);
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
    for (Group* group : turn_) {
      group->pump(messages);
      outbox_.post(group->id(), messages);
    }
    outbox_.flush();
    turn_.clear();
    // Yields so that a busy group does not starve disk and network.
    services_.runtime.scheduler().yield();
  }
}

}  // namespace drumlin::replica
