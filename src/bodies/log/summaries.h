// Summaries: for each segment, the ranges of keys that were written to it, and an estimate of its
// live bytes. With them a segment is chosen and emptied without reading the rows of the others.
//
// They are rows of the kv (summary_rows.h), and a range is never written later than a row that
// needs it. So this holds after any crash, and a new kv has no summaries:
//
//   If the kv has a head with the identity of a file, all rows that refer to the file are in its
//   ranges.
//
// Releases that know no summaries keep that true. They add rows only to files that they have made,
// and to old files only by adoption, in a kv that has no heads for them (see keep_walked()). They
// may give the number of a removed file to a new one, which then has another identity.
//
// A summary outlasts its file for as long as rows refer to that. So the summaries are also the list
// of the files that the store must have, and each says how long its file must be (segment_check.h).
//
// An estimate may be wrong in either direction, and never decides that a file is removed.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "base/concurrency/flag_lock.h"
#include "bodies/api/values.h"
#include "bodies/log/segments.h"
#include "bodies/log/summary_rows.h"

namespace drumlin::bodies {

class Summaries {
 public:
  using Row = PlacedRow;

  // `segments` must outlive it.
  explicit Summaries(Segments& segments) : segments_(segments) {}

  // --- For the one thread that writes to the kv

  // Reads the heads at its first call, which must come before values are appended. kWouldBlock:
  // write() would block.
  Status prepare(const kv::Kv& rows, kv::Access access);
  // The same, and gives new files their summaries.
  Status update(kv::Kv& rows, kv::Access access);
  // Writes the batch, and what it changes in summaries. `leaving`: the rows that it removes or
  // replaces.
  Status write(const kv::Batch& batch, std::span<const Row> leaving, kv::Kv& rows,
               kv::Access access);
  // See Values::log_rows().
  Status log(const kv::Batch& batch, kv::Kv& rows) const;

  // --- For any thread

  // Nothing: unknown.
  std::optional<uint64_t> live_bytes(uint32_t segment) const;
  uint64_t all_live_bytes() const { return static_cast<uint64_t>(std::max<int64_t>(live_, 0)); }
  // Of all rows that have left since the start.
  uint64_t lost_bytes() const { return lost_; }

  // --- For the one thread that checks files

  struct ExpectedFile {
    uint32_t segment = 0;
    std::optional<uint64_t> end;  // of its last value. Nothing: only its rows can tell
    bool absent = false;          // at the start, and ever since
  };
  // REQUIRES: prepare() has succeeded.
  std::vector<ExpectedFile> expected_files() const;
  // No row that the segment had when the scan of its ranges began ends behind `end`. Blocks.
  Status note_end(const ExpectedFile& before, uint64_t end, Values::Rows& rows);
  // Of an absent segment: its file is back, or no row refers to it any more.
  void note_returned(uint32_t segment);
  void note_unneeded(uint32_t segment);

  // --- For the one thread that tidies. These block.

  // The segments that are new, or whose estimates have changed, since the last call.
  std::set<uint32_t> take_changed();
  // Counts the live bytes exactly, and corrects the estimate. A result also says that
  // rows_in_ranges() finds all rows of the segment. Nothing: it needs a walk, or is gone.
  Result<std::optional<uint64_t>> count(uint32_t segment, Values::Rows& rows);

  // Whether some segments have no summary. One walk over all rows finds the ranges of all of them;
  // their live bytes are unknown until they are counted.
  bool needs_walk() const;
  // True at the end of the walk.
  Result<bool> walk_some(Values::Rows& rows);
  // Stores the heads of the segments that were walked and counted, so that later starts trust
  // their ranges. REQUIRES: no row will be adopted any more, by any release.
  Status keep_walked(Values::Rows& rows);

  // The file was removed. Its summary goes with the next calls of remove_some().
  void forget(uint32_t segment);
  bool has_leftovers() const;
  Status remove_some(Values::Rows& rows);

 private:
  struct Summary {
    uint64_t identity = 0;
    int64_t live = 0;
    int64_t stored_live = 0;  // in the head
    bool has_head = false;    // in the kv, with this identity
    bool estimated = false;   // `live` is more than the sum of changes since the start
    bool verified = false;    // the ranges are complete, and those of this file
    bool absent = false;      // as in ExpectedFile
    uint64_t end = 0;         // of the last value that it is known to have had
    bool knows_end = false;   // no value ends later
    bool stores_end =
        false;  // the kv has it. Not while the file grows, which would cost each write
  };
  struct Change {
    int64_t live = 0;
    uint64_t end = 0;  // of the last value that is added
  };
  using Changes = std::map<uint32_t, Change>;  // by segment

  Status load(const kv::Kv& rows);
  Status write_with(const kv::Batch& batch, kv::Batch own, const Changes& changes, int64_t slack,
                    kv::Kv& rows, kv::Access access);
  bool verify(uint32_t segment);
  Result<bool> is_leftover(uint32_t segment, Values::Rows& rows);

  Segments& segments_;

  // Only for the thread that writes.
  bool loaded_ = false;
  uint32_t newest_ = 0;               // no file up to this number is new
  std::map<bool, uint32_t> growing_;  // the newest file of each kind, by SegmentFile::of_log
  std::set<std::string> noted_;       // keys of some ranges that the kv has

  // Only for the thread that tidies.
  std::set<uint32_t> walking_;  // the segments of the present walk
  std::string walk_from_;
  std::set<uint32_t> walked_;  // these have no heads yet
  uint32_t removing_ = 0;      // the leftover to which remove_from_ belongs
  std::string remove_from_;

  std::atomic<int64_t> live_ = 0;
  std::atomic<uint64_t> lost_ = 0;
  mutable LockFlag changing_;  // protects the members below; never held during I/O
  std::map<uint32_t, Summary> summaries_;
  std::set<uint32_t> changed_;
  std::set<uint32_t> missing_;    // segments without a summary
  std::set<uint32_t> leftovers_;  // summaries without a segment; those in summaries_ may have rows
};

}  // namespace drumlin::bodies
