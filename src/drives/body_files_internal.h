// What the files of BodyFiles share.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "drives/body_files.h"

namespace drumlin::drives {

inline std::string partial_path(const FileId& id) {
  return id.path() + std::string(kPartialSuffix);
}

struct BodyFiles::Partial {
  struct Chunk {
    uint32_t size = 0;
    uint32_t crc = 0;
    std::vector<uint32_t> piece_crcs;
  };
  FileId id;
  DrivePtr drive;
  std::shared_ptr<BlockingFile> file;  // null after close_partial()
  uint32_t chunk_bytes = 0;
  std::map<uint32_t, Chunk> chunks;
  Instant written{};

  bool has(const Content& content, uint32_t number) const {
    const auto chunk = chunks.find(number);
    return chunk_bytes == content.chunk_bytes && chunk != chunks.end() &&
           chunk->second.crc == content.crcs[number] &&
           chunk->second.size == content.size_of(number);
  }
  bool has_all(const Content& content) const {
    for (uint32_t number = 0; number < content.crcs.size(); ++number) {
      if (!has(content, number)) return false;
    }
    return true;
  }
};

struct BodyFiles::Entry {
  explicit Entry(Runtime& runtime)
      : changing(runtime.scheduler(), runtime.clock()),
        writes(runtime.scheduler(), runtime.clock()) {}
  // Held to create, complete or remove a file. Chunks are written without it, several at once.
  Mutex changing;
  WaitGroup writes;
  PartialPtr partial;
  PartialPtr moving;  // while it is copied to another drive, unless a new file has taken its name
  std::vector<FileId> siblings;            // see write()
  const DriveEntry* opening_on = nullptr;  // while the partial file is being created
  // Odd while the complete file is being replaced or removed. A file that was opened under another
  // number must not be cached.
  uint64_t generation = 0;
  size_t users = 0;
};

// Keeps the entry of a file while a call uses it.
class BodyFiles::Use {
 public:
  Use(BodyFiles& files, const FileId& id) : files_(files), id_(id) {
    std::shared_ptr<Entry>& entry = files.entries_[id];
    if (entry == nullptr) entry = std::make_shared<Entry>(files.runtime_);
    entry_ = entry;
    ++entry_->users;
  }
  // When a process is killed, the BodyFiles may be destroyed before the stacks of its callers.
  ~Use() {
    if (--entry_->users == 0 && entry_->partial == nullptr && entry_.use_count() > 1)
      files_.entries_.erase(id_);
  }
  Use(const Use&) = delete;
  Use& operator=(const Use&) = delete;

  Entry& operator*() const { return *entry_; }
  Entry* operator->() const { return entry_.get(); }

 private:
  BodyFiles& files_;
  const FileId id_;
  std::shared_ptr<Entry> entry_;
};

// As DriveQueue::run(), if the drive is usable before and after the job. A data drive that was
// pulled out fails all reads until DriveSet notices, which must not be taken for damaged files.
template <typename Job>
auto run_on(const DrivePtr& drive, Job job,
            DriveQueue::Length length = DriveQueue::Length::kShort) {
  const std::shared_ptr<DriveQueue> queue = drive->queue;
  using Out = decltype(queue->run(job));
  const auto unusable = [&] {
    return Out(Status(Code::kUnavailable, drive->path + " is not in use"));
  };
  if (!drive->usable()) return unusable();
  Out out = queue->run(std::move(job), length);
  const auto read_label = [](BlockingDisk& disk) { return read_small_file(disk, kLabelFile); };
  if (out.is(Code::kCorrupt) && !drive->is_system() && !queue->run(read_label).ok())
    return unusable();
  if (drive->queue != queue) return unusable();
  return out;
}

}  // namespace drumlin::drives
