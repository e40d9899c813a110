// BodyFiles: the body files (body_file.h) on the drives of a node.
//
//   write() ... --> partial file --> finish(): trailer, sync, rename, sync --> complete file
//
// Only a complete file counts as stored, and it is never changed. finish() takes the chunks that
// were not written from the former file of that name. So one mechanism stores a new body, repairs a
// damaged one, and moves one to another drive. A partial file does not survive a restart.
//
// All calls but read_cached() run on the first reactor. They yield, unless they say otherwise.
// kUnavailable: a drive has failed or does not respond; another attempt will use other drives.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "drives/deletion.h"
#include "drives/drive_set.h"
#include "drives/reader_cache.h"

namespace drumlin::drives {

class BodyFiles {
 public:
  // `drives` must outlive it, and it takes over their callback.
  BodyFiles(Runtime& runtime, observe::Observer observer, DriveSet& drives);
  ~BodyFiles();

  DriveSet& drives() const { return drives_; }
  // None of the events may yield.
  struct Events {
    std::function<void()> drives_changed = [] {};  // as DriveSet::changes()
    std::function<void(const FileId&)> damaged = [](const FileId&) {};
  };
  void set_events(Events events) { events_ = std::move(events); }

  // Whether a client may write to the file, which then stays open until it is finished. A node
  // that runs out of descriptors halts. Repairs do not ask, since they are few, and open uploads
  // may wait for them. kUnavailable. Does not yield.
  Status admit(const FileId& id);
  // Writes a chunk to the partial file. All chunks but the last have `chunk_bytes`. Writing a chunk
  // again is allowed. kInvalidArgument: the bytes do not match `crc`, or do not fit. kNoSpace.
  // `siblings`: other fragments of the body on this node. The file gets another drive if it can.
  Status write(const FileId& id, uint32_t chunk_bytes, uint32_t number, uint32_t crc,
               const Blob& bytes, const std::vector<FileId>& siblings = {});

  struct Lack {
    bool has_file = false;         // partial or complete, sound or not
    std::vector<uint32_t> chunks;  // those that neither file has intact
  };
  // Reads the bytes only of a file that is known to be damaged.
  Lack lacking(const FileId& id, const Content& content);
  // On success a complete file with this content is durable. Chunks that neither file has come from
  // `source`, which may yield or be empty. kFailedPrecondition: a chunk is missing. kNoSpace.
  using Source = std::function<Result<Blob>(uint32_t chunk)>;
  Status finish(const FileId& id, const Content& content, const Source& source = {});

  // As FileReader::read(), also from a partial file. kNotFound: no drive has the chunk.
  // kUnavailable with Reason::kDriveAway: no usable drive has it, and another may not return soon.
  Result<Blob> read(const FileId& id, uint32_t chunk, uint64_t first, uint64_t count);
  // The same if the file is open and the bytes are in the page cache; else kWouldBlock. For any
  // thread. Does not yield.
  Result<Blob> read_cached(const FileId& id, uint32_t chunk, uint64_t first, uint64_t count);
  // A whole chunk from a drive that has failed, if DriveSet::mount_failed() gives one that has it
  // with this content. The bytes are right, but prove nothing about what is stored. kNotFound.
  Result<Blob> read_from_failed(const FileId& id, const Content& content, uint32_t chunk);
  // Removes the partial and the complete file from all usable drives.
  Status remove(const DeletionProof& proof);

  // The complete files of a shard on the usable drives, in order.
  // It also removes leftovers of partial files.
  struct Listed {
    FileId id;
    uint64_t bytes = 0;
    DrivePtr drive;
  };
  Result<std::vector<Listed>> list(uint32_t shard) { return list_without(shard, nullptr); }
  Result<std::vector<Listed>> list_without(uint32_t shard, const DriveEntry* except);
  Result<std::vector<Listed>> list(uint32_t shard, const DrivePtr& drive);
  // Reads the whole file. `throttle` is called with the size of each chunk, and may yield; its
  // error ends the call. kCorrupt, kNotFound.
  using Throttle = std::function<Status(uint64_t bytes)>;
  Status verify(const Listed& file, const Throttle& throttle);
  // The same on any drive. kUnavailable: one that may have the file does not answer.
  Status verify(const FileId& id, const Throttle& throttle);
  // Removes the file from its drive, after another drive has it verified and durable.
  Status move_away(const Listed& file, const Throttle& throttle,
                   const std::vector<FileId>& siblings = {});

  // These do not yield.

  // Files in which damage was found, until they are finished again or removed.
  const std::set<FileId>& damaged() const { return damaged_; }
  // Whether a listing has found a file on two drives since the last call.
  bool take_duplicates_seen() { return std::exchange(duplicates_seen_, false); }
  // The partial files to which nothing was written since then.
  std::vector<FileId> idle_since(Instant since) const;
  // Whether a file is being written, or may be begun, on the drive.
  bool is_writing_to(const DriveEntry& drive) const;
  // Frees the descriptor of the partial file, unless it is in use. Its chunks stay, unless a sound
  // complete file has them. They move if their drive is being emptied. Yields.
  void close_partial(const FileId& id);

 private:
  struct Partial;
  struct Entry;
  class Use;
  using PartialPtr = std::shared_ptr<Partial>;
  void on_drives_changed();
  void note_damage(const FileId& id, const DriveEntry& drive, const Status& why);
  static void note_forbidden(DriveEntry& drive, uint32_t shard,
                             const Result<std::vector<DirEntry>>& entries);
  Status prepare(const DrivePtr& drive, uint32_t shard);
  Result<OpenBodyFile> open_on(const DrivePtr& drive, const FileId& id);
  Result<OpenBodyFile> open(const FileId& id, const DrivePtr& except = nullptr);
  Result<Blob> read_expected(const OpenBodyFile& file, const Content& content, uint32_t chunk);
  Status verify(const FileId& id, const OpenBodyFile& file, const Throttle& throttle);
  std::vector<const DriveEntry*> drives_of(const std::vector<FileId>& files);
  Result<Blob> read_partial(const PartialPtr& partial, uint32_t chunk, uint64_t first,
                            uint64_t count);
  Status reopen_partial(Entry& entry);
  Status begin_partial(Entry& entry, const FileId& id, uint32_t chunk_bytes, uint64_t room);
  Status move_partial(Entry& entry, const FileId& id);
  Status copy_partial(Entry& entry, const FileId& id);
  Status create_partial(Entry& entry, const FileId& id, uint32_t chunk_bytes,
                        const DrivePtr& drive);
  Status write_to(Entry& entry, const FileId& id, uint32_t chunk_bytes, uint32_t number,
                  uint32_t crc, const Blob& bytes);
  void discard(Entry& entry);
  static void remove_partial(const Partial& partial);
  Status rewrite(Entry& entry, const FileId& id, const Content& content, const OpenBodyFile& former,
                 const Source& source);
  Status seal(Entry& entry, const FileId& id, const Content& content);
  Status unlink(Entry& entry, const DrivePtr& drive, const DeletionProof& proof);
  Status refuse_shared(const Listed& file, const DriveEntry& other);

  Runtime& runtime_;
  observe::Observer observer_;
  DriveSet& drives_;
  Events events_;
  const BufferPool buffers_;
  ReaderCache cache_;
  std::map<FileId, std::shared_ptr<Entry>> entries_;  // files that are partial or in use
  std::set<FileId> damaged_;
  bool duplicates_seen_ = false;
  bool sharing_logged_ = false;
  Instant next_warning_{};
  observe::Counter& finished_;
};

}  // namespace drumlin::drives
