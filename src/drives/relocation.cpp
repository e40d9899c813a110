#include "drives/relocation.h"

#include <algorithm>

namespace drumlin::drives {
namespace {

constexpr Duration kMinPause = 1s;
constexpr Duration kMaxPause = 30s;

}  // namespace

void Relocation::run(Cancellation& stop) {
  DriveSet& drives = files_.drives();
  for (Duration pause = kMinPause; runtime_.sleep_for(pause, &stop).ok();) {
    const uint64_t changes = drives.changes();
    const bool idle = (done() && !drives.has_displaced_files()) || pass(stop);
    pause = idle || changes != drives.changes() ? kMinPause : std::min(2 * pause, kMaxPause);
  }
}

// True: no file had to move. A drive is forgotten only after such a pass, and if no partial file
// could become a complete one on it during that pass.
bool Relocation::pass(const Cancellation& stop) {
  DriveSet& drives = files_.drives();
  const uint64_t changes = drives.changes();
  const std::vector<DrivePtr> all = drives.all();
  const auto gets_files = [&](const DrivePtr& drive) {
    return drives.is_leaving(*drive) && files_.is_writing_to(*drive);
  };
  bool idle = std::ranges::none_of(all, gets_files);
  if (drives.is_leaving(*all.front())) all.front()->displaced = false;
  for (uint32_t shard = 0; shard < shards_; ++shard)
    idle = relocate(shard, stop) && idle;
  if (!idle || changes != drives.changes() || stop.cancelled()) {
    done_at_ = UINT64_MAX;
    return false;
  }
  done_at_ = changes;
  for (const DrivePtr& drive : all) {
    if (changes == drives.changes()) drives.emptied(drive);
  }
  return true;
}

bool Relocation::relocate(uint32_t shard, const Cancellation& stop) {
  if (stop.cancelled()) return false;
  const auto files = files_.list(shard);
  if (!files.ok()) return false;
  bool idle = true;
  for (size_t i = 0; i < files->size() && !stop.cancelled(); ++i) {
    const BodyFiles::Listed& file = (*files)[i];
    const bool duplicate = (i > 0 && (*files)[i - 1].id == file.id) ||
                           (i + 1 < files->size() && (*files)[i + 1].id == file.id);
    if (!duplicate && !files_.drives().is_leaving(*file.drive)) continue;
    idle = false;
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
  return idle;
}

}  // namespace drumlin::drives
