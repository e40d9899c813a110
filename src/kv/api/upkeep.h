// Upkeep: the maintenance that an engine needs besides reads and writes. The owner of the Kv calls
// these periodically; an engine that needs no maintenance keeps the default implementations.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace drumlin::kv {

// The result of one step of Upkeep::check_files().
struct FileFindings {
  enum class Fault : uint8_t { kMissing, kShort, kUnreadable };
  struct File {
    std::string path;
    Fault fault = Fault::kMissing;
  };
  std::vector<File> files;             // consecutive steps may name the same one
  std::vector<std::string> lost_keys;  // their values are in the missing files, or cut off
  bool done = true;                    // the pass has ended
};

class Upkeep {
 public:
  virtual ~Upkeep() = default;

  // --- Writes

  // Whether write_back() should be called now. Cheap and thread-safe, like the next.
  virtual bool write_back_due() const { return false; }
  // Of values that only the memory has, until write_back() or a flush.
  virtual uint64_t buffered_bytes() const { return 0; }
  // Does work that non-blocking writes have deferred, and that a later one would otherwise do.
  // Blocks: only in an offload job. After kNoSpace it may be called again.
  virtual Status write_back() { return {}; }

  // --- Space

  // Does part of the next flush's work in advance, to spread the load on the disk. Blocks: only in
  // an offload job.
  virtual Status flush_ahead() { return {}; }
  // Estimates of the free disk space that the store needs now. Cheap and thread-safe.
  struct Room {
    uint64_t flush_bytes = 0;       // 0: nothing was written since the last flush
    uint64_t compaction_bytes = 0;  // besides, to give back the space of removed rows
  };
  virtual Room room_needed() const { return {}; }
  // Whether tidy() has work. `tight`: the disk has little space left, so that more work is worth
  // it; that also holds for the following calls of tidy(). Cheap and thread-safe.
  virtual bool untidy(bool /*tight*/) const { return false; }
  // Does one step of garbage collection: frees unused space, or drops dead rows that slow cursors
  // down. Blocks: only in an offload job, and in one at a time.
  virtual Status tidy() { return {}; }
  // To be called every few seconds. Some work of tidy() waits until the removals that cause it have
  // paused for a whole period. Cheap and thread-safe.
  virtual void end_period() {}

  // --- Damage

  // The first corruption error that any call, view, cursor or job has met since the store was
  // opened. From then on only data that was not read yet can be relied on. OK: none so far.
  virtual Status damage() const { return {}; }
  // Keys whose values were found damaged since the last call, while the rest of the store is
  // intact: such a value can be restored from another copy. Thread-safe.
  virtual std::vector<std::string> take_damaged() { return {}; }
  // What the next call of that would return. Thread-safe.
  virtual std::vector<std::string> peek_damaged() const { return {}; }
  // Does one step of a pass that compares the files of values with the rows that refer to them.
  // It reads no values. `begins`: starts a new pass. Blocks: only in an offload job, and in one at
  // a time.
  virtual Result<FileFindings> check_files(bool /*begins*/) { return FileFindings(); }
  // Replaces a damaged value. kFailedPrecondition: `value` is not the value that was stored, or the
  // key was removed. Blocks: only in an offload job.
  virtual Status restore(std::string_view /*key*/, const std::string& /*value*/) {
    return {Code::kUnsupported, "this engine knows nothing of single values"};
  }
};

}  // namespace drumlin::kv
