#include "replica/disk/disk_health.h"

#include <algorithm>

namespace drumlin::replica {
namespace {

constexpr Duration kReportFullInterval = kDiskFullFor / 4;
// After its disk became short of space, a node waits this long for another replica to take over.
constexpr Duration kHandOver = 3s;
// A node with a full disk waits this many election timeouts for another leader before it campaigns.
constexpr uint32_t kTakeOverTimeouts = 4;

}  // namespace

void DiskHealth::tick() {
  watch_writes();
  watch_space();
}

// Counted in ticks and not in time, so that a pause of the process does not look like a stalled
// write.
void DiskHealth::watch_writes() {
  const std::optional<Instant> write = services_.wal.writing_since();
  write_ticks_ = write && write == write_seen_ ? write_ticks_ + 1 : 0;
  write_seen_ = write;
  const uint32_t limit = services_.options.disk_stall_ticks;
  const bool stalled = limit != 0 && write_ticks_ >= limit;
  if (stalled == stalled_) return;
  stalled_ = stalled;
  services_.observer.log.warn("raft",
                              stalled ? "WAL write stalled; stepping down from all shards"
                                      : "stalled WAL write completed; this node may lead again",
                              {});
}

void DiskHealth::watch_space() {
  space_.log_grew();
  const bool low = space_.level() != Space::Level::kPlenty;
  if (low && services_.runtime.clock().now() - reported_full_ >= kReportFullInterval) report_full();
  if (low) compaction_.look();
  if (!low && stalled_ == steps_down_) return;
  steps_down_ = low || stalled_;
  for (const auto& [id, group] : groups_)
    group->set_disk_stalled(stalled_ || (low && others_can_lead(*group)));
}

bool DiskHealth::others_can_lead(const Group& group) {
  const raft::Raft& core = group.core();
  const bool leads = core.role() == raft::Role::kLeader;
  uint32_t& leaderless = leaderless_ticks_[group.id()];
  leaderless = core.leader() == NodeId() ? leaderless + 1 : 0;
  // Another replica that can lead would have been elected by now.
  if (leaderless > kTakeOverTimeouts * services_.options.election_ticks_max) return false;
  const auto& voters = core.members().voters;
  return std::any_of(voters.begin(), voters.end(), [&](NodeId voter) {
    if (voter == services_.options.self || is_full(voter)) return false;
    if (!leads) return true;
    const raft::Progress& progress = core.progress().at(voter);
    return progress.recently_active && progress.match == core.last_index();
  });
}

bool DiskHealth::is_full(NodeId node) const {
  const auto full = full_until_.find(node);
  return full != full_until_.end() && services_.runtime.clock().now() < full->second;
}

void DiskHealth::peer_is_full(NodeId node) {
  full_until_[node] = after(services_.runtime.clock(), kDiskFullFor);
}

void DiskHealth::space_changed(Space::Level level) {
  leaderless_ticks_.clear();
  if (level == Space::Level::kPlenty) {
    short_since_.reset();
    return;
  }
  if (!short_since_) short_since_ = services_.runtime.clock().now();
  report_full();
  compaction_.press();
}

bool DiskHealth::hands_over(const Group& group) const {
  if (!short_since_ || services_.runtime.clock().now() - *short_since_ > kHandOver) return false;
  const auto& progress = group.core().progress();
  return std::any_of(progress.begin(), progress.end(), [&](const auto& entry) {
    return group.core().members().votes(entry.first) && !is_full(entry.first) &&
           entry.second.recently_active;
  });
}

void DiskHealth::report_full() {
  reported_full_ = services_.runtime.clock().now();
  outbox_.tell_all(kDiskFull);
}

}  // namespace drumlin::replica
