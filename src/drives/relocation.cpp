#include "drives/relocation.h"
#include "base/backoff.h"

#include <algorithm>

namespace drumlin::drives {
namespace {

constexpr Duration kMinPause = 1s;
constexpr Duration kMaxPause = 30s;

}  // namespace

void Relocation::run(Cancellation& stop) {
  DriveSet& drives = files_.drives();
  uint64_t known_changes = drives.changes();
  Instant second_pass = kNever;
  Instant retry{};
  for (Backoff pauses(kMaxPause, kMinPause); runtime_.sleep_for(kMinPause, &stop).ok();) {
    if (std::exchange(known_changes, drives.changes()) != drives.changes()) {
      // The change may have ended what made the last passes fail, as when a drive responds again.
      pauses.reset();
      retry = {};
      // A repair that began while a drive was away can write a duplicate after the first pass.
      second_pass = after(runtime_.clock(), kMaxPause);
    }
    if (runtime_.clock().now() < retry) continue;
    bool is_due = runtime_.clock().now() >= second_pass;
    if (is_due) second_pass = kNever;
    // A short fragment is rebuilt without a look at its file, and so perhaps on another drive.
    is_due = files_.take_duplicates_seen() || is_due;
    const bool idle = (done() && !drives.has_displaced_files() && !is_due) || pass(stop);
    if (idle) pauses.reset();
    retry = idle ? Instant() : after(runtime_.clock(), pauses.next());
  }
}

// True: no file had to move. A drive is forgotten only after a pass that found no file on it, and
// during which no partial file could become a complete one there.
bool Relocation::pass(const Cancellation& stop) {
  DriveSet& drives = files_.drives();
  const uint64_t changes = drives.changes();
  const std::vector<DrivePtr> all = drives.all();
  std::set<DrivePtr> busy;
  for (const DrivePtr& drive : all) {
    if (drives.is_leaving(*drive) && files_.is_writing_to(*drive)) busy.insert(drive);
  }
  all.front()->displaced = false;
  bool listed = true;
  for (uint32_t shard = 0; shard < shards_; ++shard)
    listed = relocate(shard, busy, stop) && listed;
  const bool valid = listed && changes == drives.changes() && !stop.cancelled();
  const bool idle = valid && busy.empty();
  done_at_ = idle ? changes : UINT64_MAX;
  for (const DrivePtr& drive : all) {
    if (valid && !busy.contains(drive) && changes == drives.changes()) drives.emptied(drive);
  }
  return idle;
}

// Adds the drives with files that must move to `busy`. False: the files could not be listed.
bool Relocation::relocate(uint32_t shard, std::set<DrivePtr>& busy, const Cancellation& stop) {
  if (stop.cancelled()) return false;
  const auto files = files_.list(shard);
  if (!files.ok()) return false;
  const DriveSet& drives = files_.drives();
  for (size_t i = 0; i < files->size() && !stop.cancelled(); ++i) {
    const BodyFiles::Listed& file = (*files)[i];
    const bool duplicate = (i > 0 && (*files)[i - 1].id == file.id) ||
                           (i + 1 < files->size() && (*files)[i + 1].id == file.id);
    if (!duplicate && !drives.is_leaving(*file.drive)) {
      if (file.drive->is_system() && drives.has_data_drives()) file.drive->displaced = true;
      continue;
    }
    busy.insert(file.drive);
    const Result<DrivePtr> target = drives.choose(file.id, file.bytes);
    if (!duplicate && (!target.ok() || *target == file.drive)) continue;
    std::vector<FileId> siblings;
    const auto body_of = [](const BodyFiles::Listed& each) { return each.id.body; };
    for (auto other = std::ranges::lower_bound(*files, file.id.body, {}, body_of);
         other != files->end() && other->id.body == file.id.body; ++other) {
      if (other->id.attempt == file.id.attempt && other->id != file.id)
        siblings.push_back(other->id);
    }
    // The last of duplicates stays, because no other drive has it. Failed moves are retried.
    files_.move_away(file, throttle_, siblings).ignore();
  }
  return true;
}

}  // namespace drumlin::drives
