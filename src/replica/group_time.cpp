// Group: timestamps of entries, correction of a shard's date that is in the future, and expiry of
// objects.
#include "replica/cluster_time.h"
#include "replica/group.h"

namespace drumlin::replica {
namespace {

// A clock that jumps back may itself be wrong for a moment, as on a machine that starts before it
// has synchronised its time. Until then the shard's date does not change.
constexpr Duration kCorrectionDelay = 20s;

}  // namespace

WallTime Group::stamp() const {
  const ClusterTime* const clocks = loop_.clocks();
  if (clocks == nullptr) return services_.runtime.clock().wall();
  const ClusterTime::Now now = clocks->now();
  if (services_.watch != nullptr) services_.watch->stamped(id_, now.time, now.clocks);
  return now.time;
}

bool Group::expiry_is_due(Duration late_by) const {
  const WallTime due = applier_->next_expiry();
  return due != WallTime::max() && due <= std::max(stamp(), applier_->time().instant) - late_by;
}

void Group::expire_objects() {
  if (stopped_ || core_->role() != raft::Role::kLeader || expiring_ > applied()) return;
  if (pause_.active() || !expiry_is_due()) return;
  const auto proposed = propose_own(shard::ExpireObjects());
  if (proposed.ok()) expiring_ = proposed->index;
}

void Group::correct_time() {
  const ClusterTime* const clocks = loop_.clocks();
  if (stopped_ || clocks == nullptr || core_->role() != raft::Role::kLeader) return;
  if (applier_->level() < shard::CorrectTime::kLevel) return;
  const ClusterTime::Now now = clocks->now();
  const Duration ahead = applier_->time().date - now.time;
  const Instant instant = services_.runtime.clock().now();
  if (!now.sure || ahead <= shard::LogTime::kTolerated) {
    ahead_since_ = kNever;
    return;
  }
  ahead_since_ = std::min(ahead_since_, instant);
  if (instant - ahead_since_ < kCorrectionDelay || !propose_own(shard::CorrectTime()).ok()) return;
  services_.runtime.probe("clock.date_corrected");
  services_.observer.log.info("clock", "the date of a shard lay in the future: taken back",
                              {{"shard", id_}, {"ahead_s", to_seconds(ahead)}});
  ahead_since_ = instant;  // if the command is lost, another one follows
}

}  // namespace drumlin::replica
