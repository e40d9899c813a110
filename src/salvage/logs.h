// Logs: the intact entries in the write-ahead logs of stopped nodes. Read-only; keeps only the
// locations of entries in memory. All calls block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "runtime/disk.h"

namespace drumlin::salvage {

struct FileName {
  BlockingDisk* disk = nullptr;
  std::string path;
};

// Bytes that were found intact in a file.
struct FileSpan {
  FileSpan() = default;
  FileSpan(std::shared_ptr<const FileName> in, size_t at, std::string_view bytes);
  // kCorrupt: the bytes have changed since they were found.
  Result<std::string> read() const;

  std::shared_ptr<const FileName> file;
  uint32_t offset = 0;
  uint32_t length = 0;
  uint32_t crc = 0;
};

// What is left of the log of one shard. It may have holes, and may end with uncommitted entries.
struct ShardLog {
  struct Entry {
    Term term;
    FileSpan command;          // empty: a no-op
    std::string members = {};  // of a change of members, which is a no-op otherwise
  };
  std::map<LogIndex, Entry> entries;
  // The latest entry after which a node has truncated its log, and which is therefore committed.
  LogIndex start;
  Term start_term;
  std::string start_members = {};  // empty: the founders

  LogIndex last() const {
    return entries.empty() ? start : std::max(start, entries.rbegin()->first);
  }
  // 0: not known.
  Term term_at(LogIndex index) const;
  // The encoded members at an index from `start` on, as far as is known. Empty: the founders.
  std::string members_at(LogIndex index) const;
  // The number of entries in (after, last] that are missing.
  uint64_t missing(LogIndex after, LogIndex last) const;
};

class Logs {
 public:
  // Adds the log of a data directory. `disk` must outlive this object.
  Status add(BlockingDisk& disk);
  // The logs of all directories, joined as Raft would join them.
  ShardLog of(uint32_t shard) const;

 private:
  std::vector<std::map<GroupId, ShardLog>> nodes_;
};

}  // namespace drumlin::salvage
