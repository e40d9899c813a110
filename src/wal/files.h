// Files: the log's files in order: their names, making one, handles to read old ones.
//
// Old files are kept as spares, `free-<first LSN, 16 hex digits>.log`, and new ones made of them: to write where
// something was written before costs the file system no transaction, so a sync has less to do.
//
// A log without its newest file would look complete. So an empty file, `newest-<first LSN>`, names
// that file.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "runtime/runtime.h"
#include "wal/format.h"

namespace drumlin::wal {

class Files {
 public:
  struct Entry {
    std::string path;
    FileHeader header;
    uint64_t bytes = 0;    // of its batches; of the newest file, as far as anybody has said
    bool reusable = true;  // it may become a spare
  };

  // `spares`: so many are kept.
  Files(Runtime& runtime, std::string directory, size_t spares)
      : runtime_(runtime), directory_(std::move(directory)), most_spares_(spares) {}

  // First LSNs of the files that the directory holds, ascending. Spares are noted, other names skipped. Yields.
  Result<std::vector<Lsn>> list();
  std::string path_of(Lsn first) const;
  const std::string& directory() const { return directory_; }

  // A known file joins; returns its position. Positions count all files that were ever added.
  uint32_t add(Entry entry);
  // REQUIRES: oldest() <= position <= newest().
  const Entry& operator[](uint32_t position) const;
  bool empty() const { return entries_.empty(); }
  uint32_t oldest() const { return oldest_; }
  uint32_t newest() const;  // REQUIRES: !empty()
  const Entry& last() const { return entries_.back(); }
  uint64_t bytes() const;  // of all batches
  void set_last_bytes(uint64_t bytes) { entries_.back().bytes = bytes; }
  // The file will be removed, and not become a spare: it may have another name.
  void never_reuse(uint32_t position) { entries_.at(position - oldest_).reusable = false; }
  // The first of the newest files that together hold `bytes`; never newer than newest(). REQUIRES: !empty().
  uint32_t holding(uint64_t bytes) const;

  // Makes a file that begins with `first` and adds it. Its header and its name are durable on
  // return. Yields. kNoSpace: there is no such file, and the call may be made again. Any other error leaves it
  // undecided what is on the disk.
  struct Made {
    std::unique_ptr<File> file;
    uint64_t size = kFileHeaderBytes;  // more if it was a spare
  };
  Result<Made> create(Lsn first);
  // The same of a file that is there, but holds no more than a part of its header.
  Result<Made> finish(Lsn first);
  // Durably names the newest file, which must be durable itself. Without room the former name
  // stays, which claims less. Yields.
  Status note_newest();
  // A file with this first LSN has existed; 0: none is named. REQUIRES: list() was called.
  Lsn noted_newest() const { return noted_newest_; }
  // Makes the directory if need be, and durable. Yields.
  Status create_directory();

  // Yields. kNotFound if the file is gone.
  Result<std::shared_ptr<File>> reader(uint32_t position);

  // Forgets the oldest file; then it is a spare, or removed, for good on return. REQUIRES: there is a newer one.
  // Yields. To find the file again after a crash does no harm.
  Status retire_oldest();
  // Removes spare files beyond their limit. Without `keep` removes all, and keeps no new ones until the next call
  // with `keep`. Yields.
  Status keep_spares(bool keep);

 private:
  static constexpr size_t kOpenReaders = 16;
  Result<Made> make_of_spare(Entry entry);
  FileHeader new_header(Lsn first);
  Runtime& runtime_;
  std::string directory_;
  std::deque<Entry> entries_;
  uint32_t oldest_ = 0;
  Lsn noted_newest_;
  size_t most_spares_;
  bool keep_spares_ = true;
  std::vector<std::string> spares_;  // paths; their names are durable
  std::deque<std::pair<uint32_t, std::shared_ptr<File>>> readers_;  // newest last
};

}  // namespace drumlin::wal
