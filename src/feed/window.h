// Window: the latest events of one partition of a bucket, in memory, for all of a node's clients
// that follow it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "shard/feed/types.h"

namespace drumlin::feed {

// An event, shared by all its readers.
struct Change {
  uint64_t index = 0;  // of the entry that made it
  std::shared_ptr<const shard::Event> event;
};

// The changes of one partition after the reader's position, up to `through`.
struct PartitionChanges {
  std::vector<Change> changes;
  uint64_t through = 0;
  uint64_t open = 0;      // as ReadFeedReply::open
  bool more = false;      // later changes can be read at once
  shard::Eras eras = {};  // from the reader's position on
  // Entries that have prepared a transaction, and that the shard has lost since.
  std::set<uint64_t> lost = {};

  // Whether the transaction that this entry has prepared had ended at `through`.
  bool has_ended(uint64_t prepared) const {
    return prepared <= through ? open == 0 || prepared < open : lost.contains(prepared);
  }
  // Appends the changes after `through`.
  void append(PartitionChanges later);
};

class Window {
 public:
  static constexpr size_t kMaxChanges = 2000;
  static constexpr size_t kMaxValueBytes = 1 << 20;  // in all of its events

  // Empties the window and starts it at the entry `from`. Before the first call it covers nothing.
  // `open` and `eras`: as in ReadFeedReply.
  void begin(uint64_t from, uint64_t open = 0, shard::Eras eras = {});
  // Adds the reply to a read of the changes after through().
  void add(shard::ReadFeedReply reply);

  bool begun() const { return begun_; }
  uint64_t through() const { return through_; }
  const shard::Eras& eras() const { return eras_; }
  // Whether the window has all changes after the entry `known`.
  bool covers(uint64_t known) const { return begun_ && known >= from_; }
  // At most `limit` changes to keys with the prefix, or more to complete an entry. REQUIRES:
  // covers(known).
  PartitionChanges after(uint64_t known, std::string_view prefix, size_t limit) const;

 private:
  std::deque<Change> changes_;
  size_t value_bytes_ = 0;  // in changes_
  uint64_t from_ = 0;
  uint64_t through_ = 0;
  uint64_t open_ = 0;
  shard::Eras eras_;
  bool begun_ = false;
};

// The changes of an answer.
PartitionChanges changes_in(shard::ReadFeedReply reply);

}  // namespace drumlin::feed
