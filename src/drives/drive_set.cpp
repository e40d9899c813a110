// The health of drives, and the choice among them. drive_table.cpp has which drives there are.
#include "drives/drive_set.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "base/codec.h"
#include "base/concurrency/no_yield.h"
#include "base/hash/digest.h"
#include "runtime/forbidden_directories.h"

namespace drumlin::drives {
namespace {

using State = DriveEntry::State;

constexpr uint64_t kDefaultDriveReserve = 1 << 30;
constexpr uint64_t kDefaultReserveShare = 20;  // of the drive, if that is less
constexpr uint64_t kTicksBetweenMounts = 5;
// The second drive in rank gets a file if this much more of it is free.
constexpr double kEmptierBy = 0.05;
// Or if the first has this many more jobs waiting.
constexpr size_t kBusierBy = 16;

// Weighted rendezvous hashing (Schindelhauer and Schomaker 2005): lower is better.
double rank_of(const FileId& id, const DriveEntry& drive) {
  if (drive.is_system()) return HUGE_VAL;
  std::string key;
  Writer out(key);
  out.u32(id.shard);
  out.u64(id.body);
  const double uniform = std::ldexp(static_cast<double>((xxh3(key, drive.id) >> 11) + 1), -53);
  return -std::log(uniform) / static_cast<double>(std::max<uint64_t>(drive.space.total_bytes, 1));
}

double free_share(const DriveEntry& drive) {
  return static_cast<double>(drive.space.free_bytes) /
         static_cast<double>(std::max<uint64_t>(drive.space.total_bytes, 1));
}

}  // namespace

State DriveEntry::state() const {
  if (id == 0 && !is_system()) return State::kUnlabelled;
  if (recorded == TableRow::State::kFailed) return State::kFailed;
  if (queue == nullptr) return State::kMissing;
  if (queue->unresponsive()) return State::kStalled;
  return recorded == TableRow::State::kDraining ? State::kDraining : State::kActive;
}

bool DriveEntry::forbids_files_of(uint32_t shard) const {
  return std::ranges::any_of(forbidden_directories, [shard](const std::string& directory) {
    return directory.empty() || directory == kBodyDirectory || directory == directory_of(shard);
  });
}

std::string_view name_of(State state) {
  constexpr std::array<std::string_view, 6> kNames = {"active", "draining", "stalled",
                                                      "failed", "missing",  "unlabelled"};
  return kNames.at(static_cast<size_t>(state));
}

bool DriveSet::has_data_drives() const {
  return std::ranges::any_of(drives_, [](const DrivePtr& drive) { return drive->id != 0; });
}

std::vector<DrivePtr> DriveSet::ranked(const FileId& id) const {
  std::vector<std::pair<double, size_t>> ranks;
  for (size_t i = 0; i < drives_.size(); ++i) {
    if (drives_[i]->usable()) ranks.emplace_back(rank_of(id, *drives_[i]), i);
  }
  std::ranges::sort(ranks);
  std::vector<DrivePtr> out;
  out.reserve(ranks.size());
  for (const auto& [rank, i] : ranks)
    out.push_back(drives_[i]);
  return out;
}

// When the last data drives are removed, the system drive is to hold all files again. It then keeps
// only enough free that the log is not short of space.
uint64_t DriveSet::reserve_of(const DriveEntry& drive) const {
  constexpr uint64_t kReservesOfLastDrive = 4;
  const uint64_t usual =
      options_.reserve_bytes != 0
          ? options_.reserve_bytes
          : std::min(kDefaultDriveReserve, drive.space.total_bytes / kDefaultReserveShare);
  if (!drive.is_system()) return usual;
  const bool is_last = std::ranges::all_of(drives_, [](const DrivePtr& each) {
    return each->id == 0 || each->state() == State::kDraining;
  });
  const uint64_t half = drive.space.total_bytes / 2;
  return is_last ? std::min(half, kReservesOfLastDrive * usual) : half;
}

bool DriveSet::has_room(const DriveEntry& drive, const FileId& id, uint64_t bytes) const {
  if (drive.is_system() && !has_data_drives()) return true;
  uint64_t kept = reserve_of(drive);
  if (!drive.is_system() && !id.is_copy()) kept /= 2;
  if (!drive.is_system() && std::ranges::contains(using_reserve_, id)) kept -= kept / 4;
  return drive.space.free_bytes >= kept + bytes;
}

void DriveSet::let_use_reserve(const FileId& id) {
  constexpr size_t kMaxFilesUsingReserve = 64;  // more than all leaders write at once
  if (std::ranges::contains(using_reserve_, id)) return;
  if (using_reserve_.size() == kMaxFilesUsingReserve) using_reserve_.pop_front();
  using_reserve_.push_back(id);
}

Result<DrivePtr> DriveSet::choose(const FileId& id, uint64_t bytes,
                                  const std::vector<const DriveEntry*>& avoided) const {
  std::vector<DrivePtr> able = ranked(id);
  std::erase_if(able, [&](const DrivePtr& drive) {
    return drive->state() != State::kActive || !has_room(*drive, id, bytes);
  });
  if (able.empty()) {
    return Status(Code::kNoSpace,
                  "the drives of node " + std::to_string(options_.node) + " are full");
  }
  const auto forbids = [&](const DrivePtr& drive) { return drive->forbids_files_of(id.shard); };
  if (!std::ranges::all_of(able, forbids)) std::erase_if(able, forbids);
  if (able.size() > 1 && able.back()->is_system()) able.pop_back();
  const auto is_avoided = [&](const DrivePtr& drive) {
    return std::ranges::count(avoided, drive.get()) > 0;
  };
  if (!std::ranges::all_of(able, is_avoided)) std::erase_if(able, is_avoided);
  if (able.size() == 1) return able[0];
  const bool second = free_share(*able[1]) > free_share(*able[0]) + kEmptierBy ||
                      able[0]->queue->jobs() > able[1]->queue->jobs() + kBusierBy;
  return able[second ? 1 : 0];
}

bool DriveSet::is_full() const {
  constexpr uint64_t kUsualChunkBytes = 1 << 20;
  return std::ranges::none_of(drives_, [this](const DrivePtr& drive) {
    return drive->state() == State::kActive && has_room(*drive, FileId(), kUsualChunkBytes);
  });
}

bool DriveSet::is_leaving(const DriveEntry& drive) const {
  if (!drive.is_system()) return drive.state() == State::kDraining;
  return data_space().free_bytes > 0;
}

bool DriveSet::awaits_drive() const {
  return std::ranges::any_of(drives_, [](const DrivePtr& drive) {
    return drive->state() == State::kStalled && drive->queue->oldest_job() <= kLostTicks;
  });
}

bool DriveSet::away() const {
  return std::ranges::any_of(
      drives_, [](const DrivePtr& drive) { return drive->id != 0 && !drive->usable(); });
}

DiskSpace DriveSet::data_space() const {
  DiskSpace out;
  for (const DrivePtr& drive : drives_) {
    if (drive->is_system() || drive->state() != State::kActive) continue;
    out.free_bytes +=
        drive->space.free_bytes - std::min(drive->space.free_bytes, reserve_of(*drive));
    out.total_bytes += drive->space.total_bytes;
    out.limited_by_inodes = out.limited_by_inodes || drive->space.limited_by_inodes;
  }
  return out;
}

DiskSpace DriveSet::file_space() const {
  const DiskSpace& system = drives_[0]->space;
  const uint64_t kept = reserve_of(*drives_[0]);
  DiskSpace out = data_space();
  out.free_bytes += system.free_bytes - std::min(system.free_bytes, kept);
  out.total_bytes += system.total_bytes - std::min(system.total_bytes, kept);
  return out;
}

void DriveSet::changed() {
  ++changes_;
  if (on_change_) {
    const NoYield no_yield;
    on_change_();
  }
}

Status DriveSet::judge(const DrivePtr& drive, const Status& result) {
  if (result.ok() || result.is(Code::kNoSpace) || result.is(Code::kUnavailable)) return result;
  if (result.is(Code::kExhausted)) return {Code::kUnavailable, result.message()};
  if (result.is(Reason::kForbiddenPath)) return {Code::kUnavailable, result.message()};
  if (drive->is_system()) runtime_.halt("body files cannot be written: " + result.to_string());
  if (drive->usable()) {
    runtime_.probe("drives.failed");
    observer_.log.error("drives", "a drive has failed, and is no longer used",
                        {{"path", drive->path}, {"why", result.message()}});
    drive->recorded = TableRow::State::kFailed;
    drive->problem = result.message();
    drive->queue.reset();
    changed();
    record();
  }
  return {Code::kUnavailable, "drive " + drive->path + " has failed: " + result.message()};
}

void DriveSet::check_directories() {
  const auto find_forbidden = [](BlockingDisk& disk) -> Result<std::vector<std::string>> {
    if (disk.is_forbidden("")) return std::vector{std::string()};
    return forbidden_directories(disk, std::string(kBodyDirectory));
  };
  for (const DrivePtr& drive : std::vector(drives_)) {
    if (!drive->usable()) continue;
    const std::shared_ptr<DriveQueue> queue = drive->queue;
    auto found = queue->run(find_forbidden);
    if (found.ok()) drive->forbidden_directories = std::move(*found);
  }
}

void DriveSet::note_unlistable(const DrivePtr& drive, const Status& why) {
  if (!drive->is_system() && !options_.has_last_copies()) return judge(drive, why).ignore();
  if (std::exchange(drive->unlistable, true)) return;
  observer_.log.error("drives", "a directory of body files cannot be read: check the file system",
                      {{"drive", drive->path}, {"why", why.message()}});
}

// Reading the label notices a drive that was unmounted or erased while it was idle.
void DriveSet::watch(const DrivePtr& drive) {
  const std::shared_ptr<DriveQueue> queue = drive->queue;
  if (queue == nullptr) return;
  const uint64_t id = drive->id;
  const auto space = queue->run([id](BlockingDisk& disk) -> Result<DiskSpace> {
    if (id == 0) return disk.space();
    DRUMLIN_ASSIGN(const std::string text, read_small_file(disk, kLabelFile));
    DRUMLIN_ASSIGN(const Label label, Label::decode(text));
    if (label.id != id) return Status(Code::kNotFound, "the directory has another label");
    return disk.space();
  });
  if (drive->queue != queue) return;
  if (space.ok()) drive->space = *space;
  if (space.ok() || id == 0 || space.is(Code::kUnavailable) || space.is(Code::kExhausted)) return;
  runtime_.probe("drives.missing");
  observer_.log.error("drives", "a drive is missing",
                      {{"path", drive->path}, {"why", space.status().message()}});
  drive->problem = space.status().message();
  drive->queue.reset();
  changed();
}

void DriveSet::run(Cancellation& stop) {
  for (uint64_t ticks = 1; runtime_.sleep_for(kTick, &stop).ok(); ++ticks) {
    drives_[0]->queue->tick(kUnresponsiveTicks);
    if (drives_.size() == 1 && queue_at_.empty()) continue;
    tick();
    for (const DrivePtr& drive : drives_) {
      if (!drive->usable() || std::exchange(drive->watched, true)) continue;
      runtime_.spawn("watch drive", [this, drive] {
        watch(drive);
        drive->watched = false;
      });
    }
    if (ticks % kTicksBetweenMounts == 0) look_for_missing();
    if (table_outdated_) record();
  }
}

void DriveSet::tick() {
  std::vector<State> before;
  for (const DrivePtr& drive : drives_) {
    before.push_back(drive->state());
    if (drive->read_ticks > 0 && --drive->read_ticks == 0) drive->read_queue.reset();
  }
  const bool awaited = awaits_drive();
  const uint64_t max_ticks = options_.has_last_copies() ? kLostTicks : kUnresponsiveTicks;
  std::erase_if(queue_at_, [](const auto& each) { return each.second.expired(); });
  for (const auto& [path, queue] : queue_at_)
    queue.lock()->tick(max_ticks);
  bool any = awaited != awaits_drive();
  for (size_t i = 0; i < drives_.size(); ++i) {
    if (drives_[i]->state() == before[i]) continue;
    any = true;
    const bool stalled = !drives_[i]->usable();
    drives_[i]->prepared.clear();
    observer_.log.write(stalled ? observe::Level::kError : observe::Level::kInfo, "drives",
                        stalled ? "a drive does not respond" : "a drive responds again",
                        {{"path", drives_[i]->path}});
  }
  if (any) changed();
}

}  // namespace drumlin::drives
