// Space: the free space of the disk, and how much of it this node may still use. Applying an entry
// must never meet a full disk, so the decision is made before an entry enters a log:
//
//   plenty  normal operation
//   short   less than the reserve is free. Commands that need lasting space are refused before they
//           are proposed, and only snapshots that free space are accepted (catch_up.h). The log is
//           truncated as far as possible, and no zeros are written ahead of it.
//   full    less than half of the reserve is free, or a write of the log found no space. Entries of
//           other leaders that need lasting space are dropped too. Heartbeats, votes, reads and the
//           no-ops of elections go on. While a quarter of the reserve is free, so do entries that
//           the shard cannot do without (inbox.h).
//
// Deletes and the cluster's own commands pass at each level, as long as the kv has room to carry
// them out. The rest of the reserve is for work in progress: accepted entries, and the flushes and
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
  // The same for entries that the shard cannot do without,
  bool admits_old_entries(size_t bytes) const { return !below(reserve_ / 4, with_taken(bytes)); }
  // for those that need no lasting space,
  bool admits_deletes(size_t bytes) const { return has_room_to_delete(with_taken(bytes)); }
  // and for a part of a snapshot that will free space.
  bool admits_snapshot(size_t bytes) const;
  // Whether these bytes of a large body may be stored; else kNoSpace. They are `wanted` if a
  // committed entry needs them. Data drives decide for themselves.
  Status admit_body(size_t bytes, bool wanted, bool to_file);
  // Whether it is worth asking another replica for a chunk.
  bool admits_fetched_chunks() const;
  // Whether large bodies are refused, so that deleted ones should not wait for their readers.
  bool short_for_bodies() const;
  // A large body has found no room. A drive that is not full may still be too small for it.
  void body_did_not_fit();
  // Whether whole copies of large bodies go to data drives, and not to the system drive.
  bool copies_on_drives() const;
  // Whether the data drives have no room for whole copies of large bodies.
  bool drives_are_full() const;
  // The room for whole copies of large bodies. Its free bytes are without the reserves.
  DiskSpace body_space() const;
  // Counts accepted entries of other leaders, which are not in the log yet.
  void took(size_t bytes) { taken_ += bytes; }
  // Whether the kv can be flushed: only the end of the disk limits that, not the reserve.
  bool holds_flush() const;
  // Whether less than twice the reserve is free: space should be reclaimed before it is missed.
  bool runs_low() const { return level_ != Level::kPlenty || disk_.free_bytes / 2 < reserve_; }

  const DiskSpace& disk() const { return disk_; }  // at the last look
  uint64_t free_bytes() const { return disk_.free_bytes; }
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
  bool has_room_to_delete(uint64_t bytes) const;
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
  Instant drives_full_until_{};
  observe::Gauge& free_gauge_;
  observe::Gauge& total_gauge_;
  observe::Gauge& reserve_gauge_;
  observe::Gauge& level_gauge_;
  observe::Counter& refused_;
};

std::string_view name_of(Space::Level level);

// The reserve of a file system, if `storage.reserve_bytes` is 0.
uint64_t default_reserve(uint64_t total_bytes);

// For a write at the node's start, before there is a Space: kNoSpace, with the missing amount,
// unless 16 MiB stay free after `bytes`, or a quarter of the reserve if that is less. Yields.
Status check_room_at_start(const Services& services, uint64_t bytes);

}  // namespace drumlin::replica
