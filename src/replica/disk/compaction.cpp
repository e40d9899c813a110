#include "replica/disk/compaction.h"

#include <algorithm>
#include <utility>

#include "replica/disk/recovery.h"

namespace drumlin::replica {
namespace {
// Flushes so many times more often while the disk is short of space.
constexpr uint64_t kSooner = 8;
constexpr uint64_t kPieces = 16;  // parts in which a flush is prepared
constexpr Duration kTightFlushInterval = 2s;
constexpr Duration kUpkeepPeriod = 5s;
constexpr Duration kTidyWarningInterval = 60s;
constexpr uint64_t kNearTheReserve = 64 << 20;  // more than any write

// A write that would reach the reserve is refused too, so the disk can stay just above it for ever.
// The log must make way there already, as it may hold the bodies of deleted objects.
bool log_must_shrink(const Space& space) {
  const uint64_t reserve = space.reserve_bytes();
  return space.level() != Space::Level::kPlenty ||
         space.free_bytes() < reserve + std::min(reserve / 2, kNearTheReserve);
}

}  // namespace

Compaction::Compaction(Services& services, Groups& groups, const Space& space)
    : services_(services),
      groups_(groups),
      space_(space),
      wanted_(services.runtime.scheduler(), services.runtime.clock()),
      tidying_wanted_(services.runtime.scheduler(), services.runtime.clock()),
      write_back_wanted_(services.runtime.scheduler(), services.runtime.clock()) {}

bool Compaction::due() const {
  const uint64_t grown = services_.wal.bytes_appended() - flushed_at_bytes_;
  if (!log_must_shrink(space_))
    return pressed_ || (grown > 0 && grown >= services_.options.kv_flush_wal_bytes);
  // A flush that does not fit on the disk would halt this node.
  if (!space_.holds_flush()) return false;
  if (pressed_ || grown > services_.options.kv_flush_wal_bytes / kSooner) return true;
  return services_.runtime.clock().now() - flushed_at_ >= kTightFlushInterval &&
         (grown > 0 || tidy_failed_ || services_.kv.upkeep().room_needed().flush_bytes > 0);
}

bool Compaction::ahead_due() const {
  return services_.wal.bytes_appended() - ahead_at_bytes_ >=
         services_.options.kv_flush_wal_bytes / kPieces;
}

// A few bytes are written after a tick, so that the files soon show what is stored.
bool Compaction::write_back_due() const {
  const kv::Upkeep& upkeep = services_.kv.upkeep();
  return upkeep.write_back_due() ||
         (upkeep.buffered_bytes() > 0 &&
          services_.runtime.clock().now() - written_back_at_ >= services_.options.tick);
}

void Compaction::look() {
  if (services_.runtime.clock().now() >= period_ends_) {
    period_ends_ = after(services_.runtime.clock(), kUpkeepPeriod);
    services_.kv.upkeep().end_period();
  }
  if (due() || ahead_due()) wanted_.notify_one();
  if (may_tidy()) tidying_wanted_.notify_one();
  if (write_back_due()) write_back_wanted_.notify_one();
}

void Compaction::press() {
  pressed_ = true;
  wanted_.notify_one();
}

void Compaction::drop_applied(GroupId group) {
  to_drop_.insert(group);
  press();
}

void Compaction::tidy_now() {
  tidy_failed_ = false;
  tidying_wanted_.notify_one();
}

void Compaction::run(Cancellation& stop) {
  services_.runtime.spawn("tidying", [this, &stop] { run_tidying(stop); });
  services_.runtime.spawn("write back", [this, &stop] { run_write_back(stop); });
  while (!stop.cancelled()) {
    // Checked before waiting, as a notification during the work below found no waiting fiber.
    if (!due() && wanted_.wait(kNever, &stop) == Wake::kCancelled) return;
    if (!due()) {
      if (ahead_due()) flush_ahead();
      continue;
    }
    flushing_ = true;
    flush_and_cut(stop);
    flushing_ = tidy_failed_ = false;
    tidying_wanted_.notify_one();
  }
}

void Compaction::flush_and_cut(const Cancellation& stop) {
  pressed_ = false;
  const std::set<GroupId> to_drop = std::exchange(to_drop_, {});
  flushed_at_bytes_ = services_.wal.bytes_appended();
  // Entries reach the kv only after they are durable in the log, so the kv is never ahead of the
  // log.
  std::map<GroupId, LogIndex> applied;
  for (const auto& [id, group] : groups_)
    applied.emplace(id, group->applied());
  flush();
  flushed_at_ = services_.runtime.clock().now();
  if (stop.cancelled() || !services_.kv.durable()) return;
  if (tight() || !has_unrestored_loss()) cut(applied, to_drop);
  if (!log_must_shrink(space_)) move_stragglers();
}

// The entries behind a hole are no longer part of a shard's log. Until a leader restores them, the
// files may have their last copy, which `drumlin admin salvage` can read.
bool Compaction::has_unrestored_loss() const {
  return std::ranges::any_of(groups_, [](const auto& group) {
    const raft::Raft& core = group.second->core();
    return core.damage().certain() && core.leader() == NodeId();
  });
}

// Tidying also flushes. On a disk that is short of space it must not take the room of another flush.
bool Compaction::may_tidy() const {
  if (tight() && (flushing_ || due())) return false;
  return !tidy_failed_ && has_room_to_tidy() && services_.kv.upkeep().untidy(space_.runs_low());
}

bool Compaction::has_room_to_tidy() const {
  return !tight() || space_.holds_flush();
}

// If the disk lacks room or a value is damaged, it is tried again after the next flush: the value
// may be repaired from another replica (repair.h). Only a damaged kv halts the node.
void Compaction::run_tidying(Cancellation& stop) {
  while (!stop.cancelled()) {
    if (!may_tidy()) {
      if (tidying_wanted_.wait(kNever, &stop) == Wake::kCancelled) return;
      continue;
    }
    Status done = services_.runtime.offload([&] { return services_.kv.upkeep().tidy(); });
    if (done.ok()) continue;
    if (!done.is(Code::kNoSpace) && !can_go_on(services_, done)) kv_is_broken(services_, done);
    tidy_failed_ = true;
    if (tight() && services_.runtime.clock().now() < next_tidy_warning_) continue;
    next_tidy_warning_ = after(services_.runtime.clock(), kTidyWarningInterval);
    services_.observer.log.warn("replica", "cannot reclaim the space of removed objects",
                                {{"why", done.to_string()}});
  }
}

void Compaction::run_write_back(Cancellation& stop) {
  while (write_back_wanted_.wait(kNever, &stop) != Wake::kCancelled) {
    Status done = services_.runtime.offload([&] { return services_.kv.upkeep().write_back(); });
    written_back_at_ = services_.runtime.clock().now();
    if (done.ok() || done.is(Code::kNoSpace)) continue;
    if (!can_go_on(services_, done)) kv_is_broken(services_, done);
  }
}

void Compaction::flush_ahead() {
  ahead_at_bytes_ = services_.wal.bytes_appended();
  const Status done =
      services_.runtime.offload([&] { return services_.kv.upkeep().flush_ahead(); });
  if (!done.ok()) kv_is_broken(services_, done);
}

void Compaction::flush() {
  Status flushed = services_.runtime.offload([&] { return services_.kv.flush(); });
  if (!flushed.ok()) {
    services_.runtime.halt("the key-value store cannot be flushed: " + flushed.to_string());
  }
}

void Compaction::cut(const std::map<GroupId, LogIndex>& kept_by_kv,
                     const std::set<GroupId>& to_drop) {
  const bool shrinks = log_must_shrink(space_);
  // The newest file may hold deleted bodies too, and no write fills it while writes are refused.
  // The next truncation removes it. A full disk may lack the room for another file.
  if (shrinks && space_.level() != Space::Level::kFull) services_.wal.rotate_if_large();
  const bool pressed = shrinks || services_.wal.retained_bytes() > services_.options.wal_max_bytes;
  const uint64_t kept = shrinks ? 0 : services_.options.wal_retain_bytes;
  const auto compact = [&](uint64_t keep_bytes, bool despite_followers) {
    for (const auto& [id, index] : services_.wal.older_than(keep_bytes)) {
      const auto group = groups_.find(id);
      if (group == groups_.end()) continue;
      group->second->compact(std::min(index, kept_by_kv.at(id)), despite_followers);
    }
  };
  compact(kept, shrinks);
  // A follower that is catching up must not lose its entries because of one that is far behind.
  if (pressed && !shrinks) {
    services_.runtime.probe("replica.log_over_limit");
    compact(std::max(kept, services_.options.wal_max_bytes / 2), true);
  }
  for (const GroupId id : to_drop)
    groups_.at(id)->compact(kept_by_kv.at(id), /*pressed=*/true);
  // Writes the marks of all groups each time, because earlier marks lie in files that may be
  // removed now.
  std::vector<wal::Record> marks;
  for (const auto& [id, group] : groups_) {
    const raft::Log& log = group->core().log();
    if (log.start() == LogIndex()) continue;
    marks.push_back(mark_of(id, log));
    services_.wal.cut(id, log.start());
  }
  if (marks.empty()) return;
  const Status reclaimed = services_.wal.reclaim(std::move(marks), !shrinks);
  if (reclaimed.ok() || reclaimed.is(Code::kCancelled)) return;
  services_.runtime.halt("the log cannot be truncated: " + reclaimed.to_string());
}

// Writes old entries again at the end of the log. The next truncation removes their old files: its
// marks are written after the entries, and so become durable after them.
void Compaction::move_stragglers() {
  for (const auto& [id, index] : services_.wal.older_than(services_.options.wal_max_bytes)) {
    const auto group = groups_.find(id);
    if (group != groups_.end()) group->second->log().rewrite();
  }
}

}  // namespace drumlin::replica
