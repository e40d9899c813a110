#include "replica/disk/disk_health.h"

#include <algorithm>
#include <string>
#include <utility>

#include "drives/body_files.h"

namespace drumlin::replica {
namespace {

constexpr Duration kReportFullInterval = kDiskFullFor / 4;
// After its disk became short of space, a node waits this long for another replica to take over.
constexpr Duration kHandOver = 3s;
// A node with a full disk waits this many election timeouts for another leader before it campaigns.
constexpr uint32_t kTakeOverTimeouts = 4;
// An entry may wait for the store for this many election timeouts. Shorter stalls are common under
// load.
constexpr uint32_t kStoreStallTimeouts = 2;
// A large write gets more time. Otherwise a busy disk loses its shards again and again, and the
// repeated requests make it busier.
constexpr size_t kSlowestBytesPerTick = 512u << 10;

// A transfer, and no step down: if the stores of all replicas stall, the leader is to stay.
void offer_leadership(Group& group) {
  for (const NodeId voter : group.core().members().voters) {
    if (group.transfer_leadership(voter).ok()) return;
  }
}

}  // namespace

void DiskHealth::tick(std::span<Group* const> awake) {
  watch_writes();
  watch_calls();
  watch_applies(awake);
  watch_space();
}

// Counted in ticks and not in time, so that a pause of the process does not look like a stalled
// write.
void DiskHealth::watch_writes() {
  const std::optional<Instant> write = services_.wal.writing_since();
  write_ticks_ = write && write == write_seen_ ? write_ticks_ + 1 : 0;
  write_seen_ = write;
  const uint32_t limit = services_.options.disk_stall_ticks;
  // The queue grows during a stall, which must not end the stall.
  const size_t bytes =
      stalled_ ? 0 : std::min(services_.wal.queued_bytes(), wal::Wal::Options().max_batch_bytes);
  const bool stalled = limit != 0 && write_ticks_ >= limit + bytes / kSlowestBytesPerTick;
  if (stalled == stalled_) return;
  stalled_ = stalled;
  services_.observer.log.warn("raft",
                              stalled ? "WAL write stalled; stepping down from all shards"
                                      : "stalled WAL write completed; this node may lead again",
                              {});
}

void DiskHealth::watch_calls() {
  using drives::DriveSet;
  const auto lasts = [this](uint32_t ticks, uint64_t seconds) {
    return ticks * services_.options.tick >= seconds * DriveSet::kTick;
  };
  const bool votes_wait = services_.hard_states.is_writing();
  const uint32_t ticks =
      std::max(services_.wal.out_of_space() ? 0 : write_ticks_,
               votes_.tick(votes_wait, votes_wait ? services_.hard_states.changes() : 0));
  // As for data drives, the node is more patient if no other can take its place.
  bool hangs =
      lasts(ticks, has_last_copy(services_) ? DriveSet::kLostTicks : DriveSet::kUnresponsiveTicks);
  if (services_.files != nullptr) {
    // The sync of a large body can take long on a drive that works.
    const drives::DriveQueue& files = *services_.files->drives().all().front()->queue;
    if (lasts(files_.tick(files.oldest_job() > 0, files.finished_jobs()), DriveSet::kLostTicks))
      hangs = true;
  }
  if (std::exchange(hangs_, hangs) == hangs) return;
  if (!hangs) return services_.observer.log.info("disk", "the data directory responds again", {});
  services_.runtime.probe("disk.hangs");
  services_.observer.log.error("disk", "the data directory does not respond: check its drive",
                               {{"path", services_.runtime.disk().root()}});
}

Status DiskHealth::admit_chunk_request() const {
  if (!hangs_ || has_last_copy(services_)) return {};
  return {Code::kUnavailable,
          "the disk of node " + services_.options.self.to_string() + " does not respond"};
}

// The store can stall while the log does not. A leader then commits entries, but answers nothing.
void DiskHealth::watch_applies(std::span<Group* const> awake) {
  for (Group* const group : awake) {
    const GroupId id = group->id();
    // It may also wait for the worker's round, which other shards hold up.
    if (group->life().vacant() || group->applied() >= group->core().commit() ||
        (!group->applier().locked() && group->entries_to_apply() == 0)) {
      jobs_.erase(id);
      continue;
    }
    auto& [applied, ticks] = jobs_[id];
    ticks = std::exchange(applied, group->applied()) == group->applied() ? ticks + 1 : 0;
    if (!store_stalls(id) || group->core().role() != raft::Role::kLeader) continue;
    services_.runtime.probe("disk.store_stalls_a_leader");
    offer_leadership(*group);
  }
}

bool DiskHealth::store_stalls(GroupId group) const {
  const auto job = jobs_.find(group);
  return services_.options.disk_stall_ticks != 0 && job != jobs_.end() &&
         job->second.second >= kStoreStallTimeouts * services_.options.election_ticks_max;
}

void DiskHealth::watch_space() {
  space_.log_grew();
  update_shortage();
  const bool low = shortage_ != Shortage::kNone;
  if (low && services_.runtime.clock().now() - reported_full_ >= kReportFullInterval) report_full();
  const bool waits =
      std::ranges::any_of(jobs_, [this](const auto& job) { return store_stalls(job.first); });
  if (!low && !waits && stalled_ == steps_down_) return;
  steps_down_ = low || waits || stalled_;
  for (const auto& [id, group] : groups_) {
    const bool declines = store_stalls(id) && group->core().role() != raft::Role::kLeader;
    group->set_disk_stalled(stalled_ || declines || (low && others_can_lead(*group)));
  }
}

bool DiskHealth::others_can_lead(const Group& group) {
  const raft::Raft& core = group.core();
  uint32_t& leaderless = leaderless_ticks_[group.id()];
  leaderless = core.leader() == NodeId() ? leaderless + 1 : 0;
  // Another replica that can lead would have been elected by now.
  if (leaderless > kTakeOverTimeouts * services_.options.election_ticks_max) return false;
  return std::ranges::any_of(core.members().voters,
                             [&](NodeId voter) { return can_take_over(group, voter); });
}

bool DiskHealth::can_take_over(const Group& group, NodeId voter) const {
  const raft::Raft& core = group.core();
  if (shortage_of(voter) >= shortage_ || !outbox_.connected(voter)) return false;
  if (core.role() != raft::Role::kLeader) return true;
  const raft::Progress& progress = core.progress().at(voter);
  return progress.recently_active && progress.match == core.last_index();
}

DiskHealth::Shortage DiskHealth::shortage_of(NodeId node) const {
  if (node == services_.options.self) return shortage_;
  const auto report = reports_.find(node);
  const bool valid =
      report != reports_.end() && services_.runtime.clock().now() < report->second.until;
  return valid ? report->second.shortage : Shortage::kNone;
}

// Earlier releases send no payload.
void DiskHealth::hear(NodeId node, std::string_view payload) {
  const Shortage shortage =
      payload.empty() ? Shortage::kShort
                      : std::min(Shortage{static_cast<uint8_t>(payload[0])}, Shortage::kFull);
  reports_[node] = {shortage, after(services_.runtime.clock(), kDiskFullFor)};
}

void DiskHealth::space_changed(Space::Level level) {
  update_shortage();
  if (level != Space::Level::kPlenty) compaction_.press();
}

void DiskHealth::update_shortage() {
  Shortage now = space_.drives_are_full() ? Shortage::kDataDrives : Shortage::kNone;
  if (space_.level() == Space::Level::kShort) now = Shortage::kShort;
  if (space_.level() == Space::Level::kFull) now = Shortage::kFull;
  if (now == shortage_) return;
  const Shortage before = std::exchange(shortage_, now);
  if (now > before) worse_since_ = services_.runtime.clock().now();
  if (now == Shortage::kDataDrives) {
    services_.runtime.probe("disk.drives_full");
    services_.observer.log.warn(
        "disk", "no room for large bodies: leading only shards that no other node can lead", {});
  }
  leaderless_ticks_.clear();
  report_full();
}

bool DiskHealth::hands_over(const Group& group) {
  update_shortage();
  const raft::Raft& core = group.core();
  const bool recent = services_.runtime.clock().now() - worse_since_ <= kHandOver;
  return std::ranges::any_of(core.members().voters, [&](NodeId voter) {
    return can_take_over(group, voter) ||
           (recent && shortage_of(voter) < shortage_ && outbox_.connected(voter));
  });
}

// A replica that is only short of space stands in for one that is down, until it is full.
bool DiskHealth::majority_has_room(const Group& group) const {
  const raft::Membership& members = group.core().members();
  const auto has_plenty = [this](NodeId node) { return shortage_of(node) < Shortage::kShort; };
  const auto is_full = [this](NodeId node) { return shortage_of(node) == Shortage::kFull; };
  if (std::ranges::all_of(members.voters, has_plenty)) return true;
  if (!members.has_quorum(has_plenty)) return false;
  return std::ranges::none_of(members.voters, is_full) || members.has_quorum([&](NodeId node) {
    return !is_full(node) && (node == services_.options.self || outbox_.connected(node));
  });
}

bool DiskHealth::majority_has_room_for_bodies(const Group& group) const {
  const auto has_room = [this](NodeId node) { return shortage_of(node) == Shortage::kNone; };
  return majority_has_room(group) && group.core().members().has_quorum(has_room);
}

bool DiskHealth::lacks_room_for_small_bodies(const Group& group) const {
  const auto is_short = [this](NodeId node) { return shortage_of(node) >= Shortage::kShort; };
  return space_.copies_on_drives() &&
         (space_.runs_low() || std::ranges::any_of(group.core().members().voters, is_short));
}

void DiskHealth::report_full() {
  reported_full_ = services_.runtime.clock().now();
  outbox_.tell_all(kDiskFull, std::string(1, static_cast<char>(shortage_)));
}

}  // namespace drumlin::replica
