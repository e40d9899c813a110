// File: appends chained lines to the audit file, and verifies it.
//
// It opens the file for each write, so logrotate may rename it at any time: a new file begins with
// a line that continues the chain. It also keeps the last file open, to tell a rotated file from an
// emptied one. That gets no such line, and so never verifies again.
//
// "audit.head" in the data directory has the file's first and last position as of the last sync, so
// that lines cut from either end are noticed, too. A second line has the file's path.
//
// All calls block, and belong into offload jobs. They must not overlap.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "audit/chain.h"
#include "runtime/disk.h"

namespace drumlin::audit {

class File {
 public:
  using Open = std::function<Result<std::unique_ptr<BlockingFile>>(OpenMode)>;
  struct Extent {
    uint64_t first = 0;  // the file begins with this line or an earlier one; 0: not known
    Position last;

    bool has_lines() const { return first != 0 && first <= last.sequence; }
  };
  // The file at a moment between two writes.
  struct Snapshot {
    std::unique_ptr<BlockingFile> file;  // null: there is none
    uint64_t size = 0;
    Extent extent;
  };

  // `open` is empty if the lines go only to a webhook. `data` must outlive it.
  File(Open open, std::string path, BlockingDisk& data)
      : open_(std::move(open)), path_(std::move(path)), data_(data) {}

  // Finds the end of the chain, and removes a line that a crash has left incomplete. Returns
  // the number of removed bytes.
  Result<uint64_t> recover();
  // Chains `entries`, which are fields (entry.h) with a line break after each, and returns the
  // lines. A new file, and the first call, begin with `opening`. After an error nothing was added.
  Result<std::string> append(std::string_view entries, std::string_view opening);
  // For times without lines: the next start could not tell who has made an empty file.
  Status notice_rotation();
  Status sync();
  // Writes audit.head. REQUIRES: sync() has succeeded, or a crash would look like removed lines.
  Status save_extent();
  const Extent& extent() const { return extent_; }

  // REQUIRES: there is an `open`.
  Result<Snapshot> snapshot() const;

 private:
  void expect_new_file();
  void rotate_if_replaced();

  Open open_;
  const std::string path_;
  BlockingDisk& data_;
  Extent extent_;
  bool opened_ = false;
  std::unique_ptr<BlockingFile> current_;  // that has the last line
  bool unsynced_ = false;
};

// kCorrupt unless the file is one chain with the snapshot's extent, and nothing else. Returns its
// first line's number. Blocks, and may overlap with the calls of File.
Result<uint64_t> verify_snapshot(const File::Snapshot& snapshot);

}  // namespace drumlin::audit
