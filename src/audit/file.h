// File: appends chained lines to the audit file, and verifies it.
//
// It opens the file for each write, so logrotate may rename it at any time: a new file begins with
// a line that continues the chain. "audit.head" in the data directory has the file's first and last
// position as of the last sync, so that lines cut from either end are noticed, too.
//
// All calls block, and belong into offload jobs. Only verify() may overlap with the others.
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
    uint64_t first = 0;  // the number of the file's first line; 0: not known
    Position last;
  };

  // `open` is empty if the lines go only to a webhook. `data` must outlive it.
  File(Open open, BlockingDisk& data) : open_(std::move(open)), data_(data) {}

  // Finds the end of the chain, and removes a line that a crash has left incomplete.
  Status recover();
  // Chains `entries`, which are fields (entry.h) with a line break after each, and returns the
  // lines. A new file, and the first call, begin with `opening`. After an error nothing was added.
  Result<std::string> append(std::string_view entries, std::string_view opening);
  Status sync();
  // Writes audit.head. REQUIRES: sync() has succeeded, or a crash would look like removed lines.
  Status save_extent();
  const Extent& extent() const { return extent_; }

  // kCorrupt unless the file is one chain with this extent. Returns its first line's number.
  Result<uint64_t> verify(const Extent& expected) const;

 private:
  Open open_;
  BlockingDisk& data_;
  Extent extent_;
  bool opened_ = false;
  std::unique_ptr<BlockingFile> unsynced_;
};

}  // namespace drumlin::audit
