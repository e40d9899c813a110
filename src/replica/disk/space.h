// Space: the free space of the disk, and how much of it this node may still use. Applying an entry
// must never meet a full disk, so the decision is made before an entry enters a log:
//
//   plenty  normal operation
//   short   less than the reserve is free. Commands that need lasting space are refused before they
//           are proposed, and no snapshot is accepted. Deletes and the cluster's own commands pass.
//           The log is truncated as far as possible, and no zeros are written ahead of it.
//   full    less than half of the reserve is free, or a write of the log found no space. Nothing is
//           proposed, no entries of other leaders are accepted, and this node leaves its shards to
//           others that can lead them. Heartbeats, votes, reads and the no-ops of elections go on.
//           While a quarter of the reserve is free, so do entries from earlier leaders: a new
//           leader must commit them before it can serve reads.
//
// The rest of the reserve is for work in progress: accepted entries, and the flushes and
// compactions of the kv, which free space. Normal operation resumes once there is room again.
//
// The disk is queried at intervals, and sooner after many bytes of log. In between, all appended
// and proposed bytes count as used, so that a burst of writes cannot use up the reserve unnoticed.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/status.h"
#include "replica/services.h"

namespace drumlin::replica {

class Space {
 public:
  enum class Level : uint8_t { kPlenty, kShort, kFull };
  // `services` must outlive it. The level is kPlenty until the first look().
  explicit Space(Services& services);

  // Queries the disk. Yields. On an error the last known values stay.
  Status look();
  // Queries at intervals until `stop`, in a fiber of its own.
  void run(Cancellation& stop);
  // Called with each new level. Must not yield.
  void set_on_change(std::function<void(Level)> callback) { on_change_ = std::move(callback); }

  // None of these yields.

  // The log may have grown, or be blocked for lack of space.
  void log_grew();
  Level level() const { return level_; }
  // Whether an encoded command may be proposed; else kNoSpace.
  Status admit(std::string_view command) {
    if (level_ == Level::kPlenty && !below(reserve_, with_proposed(command.size()))) return {};
    return admit_little(command);
  }
  // Whether a message of that size, with entries of another leader, may be accepted.
  bool admits_entries(size_t bytes) const {
    return level_ != Level::kFull && !below(reserve_ / 2, with_taken(bytes));
  }
  // The same for a message without new entries.
  bool admits_old_entries(size_t bytes) const { return !below(reserve_ / 4, with_taken(bytes)); }
  // Whether these bytes of a large body may be stored; else kNoSpace. They are `wanted` if a
  // committed entry needs them. Data drives decide for themselves.
  Status admit_body(size_t bytes, bool wanted, bool to_file);
  // Whether large bodies are refused, so that deleted ones should not wait for their readers.
  bool short_for_bodies() const;
  // Counts accepted entries of other leaders, which are not in the log yet.
  void took(size_t bytes) { taken_ += bytes; }
  // Whether the kv may write so many bytes: only the end of the disk limits it, not the reserve.
  bool holds(uint64_t bytes) const { return !below(0, bytes); }

  uint64_t free_bytes() const { return disk_.free_bytes; }  // at the last look
  uint64_t total_bytes() const { return disk_.total_bytes; }
  uint64_t reserve_bytes() const { return reserve_; }
  // Bytes that count as used in addition to those that the disk has reported.
  uint64_t assumed_bytes() const {
    return with_taken(services_.wal.bytes_appended() - written_then_);
  }

 private:
  // Whether less than `mark` would be free after `more` bytes, as far as is known.
  bool below(uint64_t mark, uint64_t more) const {
    return disk_.free_bytes < mark + more + (services_.wal.bytes_appended() - written_then_);
  }
  // Some proposed bytes are in the log already, and count twice.
  uint64_t with_proposed(size_t bytes) const { return bytes + services_.uncommitted_bytes; }
  // Bytes accepted since the last look but one. Most are in the log already, and count twice.
  uint64_t with_taken(size_t bytes) const { return bytes + (taken_ - taken_before_); }
  Status admit_little(std::string_view command);
  Level next_level() const;
  void set_level(Level level);

  Services& services_;
  WaitQueue wanted_;
  std::function<void(Level)> on_change_;
  Level level_ = Level::kPlenty;
  uint64_t reserve_ = 0;
  DiskSpace disk_{UINT64_MAX / 2, UINT64_MAX / 2};
  uint64_t written_then_ = 0;  // length of the log at the last look
  uint64_t taken_ = 0;         // bytes of other leaders' entries: total,
  uint64_t taken_then_ = 0;    // at the last look,
  uint64_t taken_before_ = 0;  // and at the one before
  observe::Gauge& free_gauge_;
  observe::Gauge& total_gauge_;
  observe::Gauge& reserve_gauge_;
  observe::Gauge& level_gauge_;
  observe::Counter& refused_;
};

std::string_view name_of(Space::Level level);

// For a write at the node's start, before there is a Space: kNoSpace, with the missing amount,
// unless 16 MiB stay free after `bytes`, or a quarter of the reserve if that is less. Yields.
Status check_room_at_start(const Services& services, uint64_t bytes);

}  // namespace drumlin::replica
