#include "replica/repair/file_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "replica/repair/check_interval.h"

namespace drumlin::replica {
namespace {

constexpr Duration kPauseWithFaults = 1s;
constexpr int64_t kPauseFactorWithFaults = 10;
constexpr uint64_t kMaxPassesBetweenAttempts = 512;
constexpr size_t kEnoughQueued = 20'000;
constexpr Duration kQueuePoll = 200ms;
constexpr Duration kQueueTimeout = 15s;  // longer than a round of Repair

void add_faults(const Disk& disk, const kv::FileFindings& findings, FaultyFiles& out) {
  for (const auto& [path, fault] : findings.files) {
    const bool is_lost = fault != kv::FileFindings::Fault::kUnreadable;
    (is_lost ? out.lost : out.unreadable).add(fmt::format("{}/{}", disk.root(), path));
  }
}

}  // namespace

FileChecker::FileChecker(Services& services, Space& space, Repair& repair)
    : services_(services),
      space_(space),
      repair_(repair),
      changed_(services.runtime.scheduler(), services.runtime.clock()) {
  repair.missing().files().checked = !services.kv.durable();
}

void FileChecker::run(Cancellation& stop) {
  while (services_.kv.durable() && !stop.cancelled()) {
    const Duration took = pass(stop);
    const Duration pause = repair_.missing().files().none()
                               ? check_interval(services_.options.fragment_check, took, 1)
                               : std::max(kPauseWithFaults, took * kPauseFactorWithFaults);
    const Instant due = after(services_.runtime.clock(), pause);
    while (wanted_ <= begun_ && changed_.wait(due, &stop) == Wake::kNotified) {
    }
  }
}

bool FileChecker::check_now(Cancellation& stop) {
  if (!services_.kv.durable()) return true;
  const uint64_t number = wanted_ = begun_ + 1;
  changed_.notify_all();
  while (ended_ < number) {
    if (changed_.wait(kNever, &stop) == Wake::kCancelled) return false;
  }
  return true;
}

Duration FileChecker::pass(Cancellation& stop) {
  Runtime& runtime = services_.runtime;
  ++begun_;
  // A replica may only have been behind. But values that all lack are asked for less and less.
  const bool asks_again = begun_ == wanted_ || std::has_single_bit(with_losses_) ||
                          with_losses_ % kMaxPassesBetweenAttempts == 0;
  FaultyFiles& known = repair_.missing().files();
  FaultyFiles found;
  Duration took{};
  bool has_room = true;
  for (bool begins = true, done = false; !done; begins = false) {
    const Instant began = runtime.clock().now();
    Result<kv::FileFindings> step =
        runtime.offload([&] { return services_.kv.upkeep().check_files(begins); });
    took += runtime.clock().now() - began;
    if (stop.cancelled()) return took;
    if (!step.ok()) {
      const Status damage = services_.kv.upkeep().damage();
      if (!damage.ok() && !can_go_on(services_, damage)) kv_is_broken(services_, damage);
      found = known;
      found.error = step.status().message();
      break;
    }
    done = step->done;
    if (!step->files.empty() && known.lost.empty() && known.unreadable.empty()) {
      runtime.probe("files.faulty");
      services_.observer.log.error("repair", "a file of bodies is missing, short or unreadable",
                                   {{"path", step->files.front().path}});
    }
    add_faults(runtime.disk(), *step, found);
    add_faults(runtime.disk(), *step, known);
    if (step->lost_keys.empty()) continue;
    has_room = has_room && await_room(stop);
    if (!has_room || repair_.pieces_lost(std::move(step->lost_keys), asks_again))
      found.restoring = known.restoring = true;
  }
  if (services_.files != nullptr) services_.files->drives().check_directories();
  end_pass(std::move(found));
  return took;
}

// False if Repair makes no progress. The pass then goes on without it, so that it ends.
bool FileChecker::await_room(Cancellation& stop) {
  const Clock& clock = services_.runtime.clock();
  Instant deadline = after(clock, kQueueTimeout);
  for (size_t waiting = repair_.lost_pieces_waiting(); waiting >= kEnoughQueued;) {
    if (clock.now() >= deadline || !services_.runtime.sleep_for(kQueuePoll, &stop).ok())
      return false;
    const size_t before = std::exchange(waiting, repair_.lost_pieces_waiting());
    if (waiting < before) deadline = after(clock, kQueueTimeout);
  }
  return true;
}

void FileChecker::end_pass(FaultyFiles found) {
  FaultyFiles& known = repair_.missing().files();
  if (!known.lost.empty() && found.lost.empty()) {
    // A file of one body has its full length as soon as its last piece is repaired.
    found.restoring = found.have_returned = repair_.lost_pieces_waiting() > 0;
    if (found.restoring || !space_.holds_flush()) {
      found.lost = known.lost;
    } else {
      // An operator may now give up another copy, so a crash must not undo the repairs.
      const Status flushed = services_.runtime.offload([&] { return services_.kv.flush(); });
      if (!flushed.ok()) kv_is_broken(services_, flushed);
      repair_.forget_lost_pieces();
      services_.runtime.probe("files.restored");
      services_.observer.log.info("repair", "the node lacks no file of bodies any more");
    }
  }
  if (!found.error.empty() && known.error.empty()) {
    services_.observer.log.error("repair", "the files of bodies cannot be checked",
                                 {{"why", found.error}});
  }
  with_losses_ = found.lost.empty() ? 0 : with_losses_ + 1;
  known = std::move(found);
  ended_ = begun_;
  changed_.notify_all();
}

}  // namespace drumlin::replica
