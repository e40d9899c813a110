// EmptyRanges: ranges of keys in which RocksDB has only tombstones, so that cursors can jump over
// them. Otherwise a queue, or a bucket that is listed and deleted page by page, costs time in
// proportion to all that it has ever held, until a compaction happens to come by.
//
// Writes to RocksDB are numbered, and a cursor knows up to which number its snapshot has all of
// them: its `horizon`. What it finds empty may have been written since. So a range is first only
// watched, which makes each later write of a row cut that row's key out of it. The range is
// confirmed when a cursor finds it empty that has seen all writes from before the watch. It then
// serves the cursors that have seen all writes from before the confirmation.
//
// This is a cache: a range may be dropped at any time. Callable from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/concurrency/guarded.h"

namespace drumlin::kv {

class EmptyRanges {
 public:
  // A range with fewer tombstones is not worth its memory, and a jump costs about as many steps.
  static constexpr uint64_t kMinTombstones = 48;
  static constexpr size_t kMaxRanges = 4096;

  struct Range {
    std::string begin;
    std::string end;  // not included
    bool operator==(const Range&) const = default;
  };

  // One write to RocksDB, from before its first row until it has returned. One at a time.
  class Write {
   public:
    explicit Write(EmptyRanges& ranges);
    ~Write();
    Write(const Write&) = delete;
    Write& operator=(const Write&) = delete;
    // Before the row can be read. Removals need not be told.
    void put(std::string_view key);

   private:
    EmptyRanges& ranges_;
    uint64_t number_ = 0;
    bool has_ranges_ = false;
  };

  // To be read before the snapshot is taken.
  uint64_t horizon() const { return ended_; }
  // A range around the key that is empty in the snapshot.
  std::optional<Range> around(std::string_view key, uint64_t horizon) const;
  // The snapshot has no row in the range, in which a cursor has stepped over `tombstones`.
  void found_empty(const Range& range, uint64_t tombstones, uint64_t horizon);
  size_t size() const;

 private:
  struct Entry {
    std::string end;
    bool is_confirmed = false;
    uint64_t since = 0;       // the last write that had begun when it was watched, or confirmed
    uint64_t tombstones = 0;  // an estimate, by which the least useful ranges are dropped
  };
  struct State {
    using Entries = std::map<std::string, Entry, std::less<>>;  // by their begin; disjoint
    void split_at(const std::string& key);
    void join(const Range& range);
    void trim();
    Entries entries;
    uint64_t begun = 0;  // writes
  };

  Guarded<State> state_;
  std::atomic<uint64_t> ended_ = 0;
};

}  // namespace drumlin::kv
