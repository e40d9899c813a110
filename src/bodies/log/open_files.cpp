#include "bodies/log/open_files.h"

#include <utility>

#include "base/concurrency/flag_lock.h"

namespace drumlin::bodies {

void OpenFiles::add(const std::shared_ptr<SegmentFile>& segment,
                    std::shared_ptr<BlockingFile> file) {
  {
    const FlagLock lock(segment->changing_);
    segment->file_ = std::move(file);
  }
  const FlagLock lock(changing_);
  open_.push_back(segment);
  close_some();
}

Result<std::shared_ptr<BlockingFile>> OpenFiles::get(const std::shared_ptr<SegmentFile>& segment,
                                                     kv::Access access) {
  const auto known = [&] {
    const FlagLock lock(segment->changing_);
    segment->used_ = true;
    return segment->file_;
  };
  if (auto file = known()) return file;
  if (access == kv::Access::kNonBlocking) return Status(Code::kWouldBlock, "the segment is closed");
  Result<std::unique_ptr<BlockingFile>> opened = disk_.open(segment->path, OpenMode::kRead);
  if (auto file = known()) return file;  // opened by another thread; it may have been removed since
  DRUMLIN_TRY(opened.status());
  std::shared_ptr<BlockingFile> file = std::move(*opened);
  add(segment, file);
  return file;
}

void OpenFiles::close_written(SegmentFile& segment) {
  std::shared_ptr<BlockingFile> file;  // closed outside the lock
  const FlagLock lock(segment.changing_);
  if (!segment.removed_) file = std::move(segment.file_);
}

void OpenFiles::keep_open(SegmentFile& segment) {
  const FlagLock lock(segment.changing_);
  if (segment.file_ != nullptr) segment.removed_ = true;
}

Status OpenFiles::remove(const std::shared_ptr<SegmentFile>& segment) {
  {
    const FlagLock lock(segment->changing_);
    segment->removed_ = true;
  }
  // The segment may have been removed already. If it is forbidden, no reader can use it anyway.
  const auto file = get(segment, kv::Access::kBlocking);
  if (!file.is(Code::kNotFound) && !file.is(Code::kPermissionDenied)) DRUMLIN_TRY(file.status());
  const Status removed = disk_.remove(segment->path);
  return removed.is(Code::kNotFound) ? Status() : removed;
}

// Second-chance replacement, as for pages: A. Silberschatz et al., Operating System Concepts,
// 10.4.5.
void OpenFiles::close_some() {
  for (size_t tries = 2 * open_.size(); open_.size() > most_ && tries > 0; --tries) {
    const std::shared_ptr<SegmentFile> segment = open_.front().lock();
    open_.pop_front();
    if (segment == nullptr) continue;
    const FlagLock lock(segment->changing_);
    const bool stays = segment->removed_ || segment->grows || segment->unsynced();
    if (!stays && !std::exchange(segment->used_, false)) {
      segment->file_.reset();
    } else {
      open_.push_back(segment);
    }
  }
}

}  // namespace drumlin::bodies
