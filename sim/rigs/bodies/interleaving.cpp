// Faults and concurrent commands, injected while the node calls its disk or its kv.
#include <algorithm>

#include "sim/rigs/bodies/harness.h"

namespace drumlin::sim {

Status BodyHarness::disk_call(const IoCall& call) {
  if (at_once_) {
    throw InvariantViolation("a call that may not wait does " + std::string(io_name(call.kind)) +
                             " of " + std::string(call.path));
  }
  const bool reads = call.kind == IoKind::kRead;
  const bool syncs = call.kind == IoKind::kSync || call.kind == IoKind::kSyncDir;
  for (Armed& one : armed_) {
    if (reads && in_job_ && one.in == Armed::kAtRead) one.in = 0;
  }
  // A flush waits for a write of buffered values.
  const bool appends = call.kind == IoKind::kWrite && in_job_ && !armed_.empty() &&
                       node_.kv().upkeep().buffered_bytes() == 0;
  run_concurrent_commands(reads || syncs || call.kind == IoKind::kList, reads || appends);
  const bool fails = (reads && injected(Calls::kRead)) || (syncs && injected(Calls::kSync)) ||
                     (call.kind == IoKind::kWrite && injected(Calls::kWrite));
  if (reads) {
    failed_reads_ = fails ? failed_reads_ + 1 : 0;
    if (failed_reads_ == 2) {
      ++excused_;
      ++damage_events_;  // the value may be written over itself as a repair
      damage_unknown_ = true;
      failed_reads_ = 0;
    }
  }
  if (!fails) return {};
  ++faults_;
  say(std::string(io_name(call.kind)) + " of " + std::string(call.path) + " fails");
  return {Code::kIo, "a bad sector"};
}

bool BodyHarness::injected(Calls which) {
  Failing& failing = failing_.at(static_cast<size_t>(which));
  if (failing.times == 0 || --failing.in > 0) return false;
  failing.in = 1;
  --failing.times;
  return true;
}

// Runs the commands that are due and may run now.
template <typename May>
void BodyHarness::run_armed(const May& may) {
  std::vector<Armed> due;
  std::erase_if(armed_, [&](Armed& one) {
    if (one.in > 0 || !may(one.what)) return false;
    due.push_back(std::move(one));
    return true;
  });
  meanwhile_ = true;
  for (const Armed& one : due) {
    if (node_.lives()) one.command();
  }
  meanwhile_ = false;
}

// `may_write`, `may_flush`: no engine blocks a write, or a flush, during this call.
void BodyHarness::run_concurrent_commands(bool may_write, bool may_flush) {
  if (!in_job_ || meanwhile_ || at_once_ || armed_.empty()) return;
  for (Armed& one : armed_) {
    if (one.in != 0 && one.in != Armed::kAtRead) --one.in;
  }
  run_armed([&](Meanwhile what) {
    switch (what) {
      case Meanwhile::kRead:
        return true;
      case Meanwhile::kWrite:
        return may_write && !writers_wait();
      case Meanwhile::kFlush:
        return may_flush;
      case Meanwhile::kTidy:
        return false;
    }
    DRUMLIN_UNREACHABLE("meanwhile");
  });
}

void BodyHarness::jobs_go_on() {
  // A write reads rows too, and jobs would wait for its end.
  if (in_job_ || meanwhile_ || armed_.empty() || writers_wait()) return;
  const bool at_once = std::exchange(at_once_, false);
  run_armed([](Meanwhile what) { return what == Meanwhile::kTidy || what == Meanwhile::kFlush; });
  at_once_ = at_once;
}

bool BodyHarness::writers_wait() {
  return !node_.kv().write(kv::Batch(), kv::Access::kNonBlocking).ok();
}

void BodyHarness::meanwhile(uint64_t call, Meanwhile what, std::function<void()> command) {
  armed_.push_back({call, what, std::move(command)});
}

void BodyHarness::at_next_read(std::function<void()> command) {
  meanwhile(Armed::kAtRead, Meanwhile::kWrite, std::move(command));
}

void BodyHarness::crash_at(uint64_t call, bool power) {
  node_.machine().crash_at_io(call, power);
}

void BodyHarness::fail(Calls which, uint64_t call, uint32_t times) {
  failing_.at(static_cast<size_t>(which)) = {call, times};
}

void BodyHarness::fill_disk(std::optional<uint64_t> free_bytes) {
  full_ = free_bytes.has_value();
  node_.machine().disk().limit_free(free_bytes.value_or(SimDisk::kNoLimit));
}

void BodyHarness::refuse(uint32_t calls) {
  node_.below().refuse(calls);
}

}  // namespace drumlin::sim
