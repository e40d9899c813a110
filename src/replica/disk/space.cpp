#include "replica/disk/space.h"

#include <algorithm>
#include <utility>

#include "base/concurrency/no_yield.h"
#include "drives/body_files.h"
#include "shard/command.h"

namespace drumlin::replica {
namespace {

constexpr Duration kLookEvery = 500ms;
constexpr uint64_t kDefaultReserve = 1u << 30;
constexpr uint64_t kDefaultShare = 10;  // percentage of the file system, if that is less
constexpr uint64_t kMostMargin = 64u << 20;
constexpr uint64_t kRoomToStart = 16u << 20;
constexpr uint64_t kRoomToDelete = 32u << 20;
constexpr uint64_t kBytesBesideAFlush = 16u << 10;  // the small files that record it
constexpr Duration kBodyDidNotFitFor = 3s;          // longer than the pause of its repair

// Free space must exceed the limit by a margin, so that the level does not alternate.
uint64_t with_margin(uint64_t mark) {
  return mark + std::min(mark / 8, kMostMargin);
}

uint64_t reserve_of(const Options& options, const DiskSpace& disk) {
  return options.reserve_bytes != 0 ? options.reserve_bytes : default_reserve(disk.total_bytes);
}

}  // namespace

uint64_t default_reserve(uint64_t total_bytes) {
  return std::min(kDefaultReserve, total_bytes / kDefaultShare);
}

Status check_room_at_start(const Services& services, uint64_t bytes) {
  DRUMLIN_ASSIGN(const DiskSpace disk, services.runtime.disk().space());
  const uint64_t needed = bytes + std::min(reserve_of(services.options, disk) / 4, kRoomToStart);
  if (disk.free_bytes >= needed) return {};
  services.runtime.probe("disk.no_room_to_start");
  return {Code::kNoSpace, "the disk is full: free " + std::to_string(needed - disk.free_bytes) +
                              " more bytes, and start the node again"};
}

std::string_view name_of(Space::Level level) {
  switch (level) {
    case Space::Level::kPlenty:
      return "ok";
    case Space::Level::kShort:
      return "refusing writes";
    case Space::Level::kFull:
      return "full";
  }
  DRUMLIN_UNREACHABLE("level");
}

Space::Space(Services& services)
    : services_(services),
      wanted_(services.runtime.scheduler(), services.runtime.clock()),
      free_gauge_(services.observer.metrics.gauge("drumlin_disk_free_bytes",
                                                  "Free bytes below the data directory")),
      total_gauge_(services.observer.metrics.gauge("drumlin_disk_total_bytes",
                                                   "Size of the file system with the data")),
      reserve_gauge_(services.observer.metrics.gauge(
          "drumlin_disk_reserve_bytes", "With less than this free on the disk writes are refused")),
      level_gauge_(services.observer.metrics.gauge(
          "drumlin_disk_state", "0: ok, 1: refusing writes, 2: full, taking no entries")),
      refused_(services.observer.metrics.counter(
          "drumlin_disk_refused_total", "Commands refused because the disk is short of space")) {}

Status Space::look() {
  // Queued bytes are not on the disk yet. Bytes written during the query may count twice.
  const uint64_t written = services_.wal.bytes_appended() - services_.wal.queued_bytes();
  const uint64_t taken = taken_;
  const Result<DiskSpace> found = services_.runtime.disk().space();
  if (!found.ok()) return found.status();
  disk_ = *found;
  written_then_ = written;
  taken_before_ = std::exchange(taken_then_, taken);
  reserve_ = reserve_of(services_.options, disk_);
  free_gauge_.Set(static_cast<double>(disk_.free_bytes));
  total_gauge_.Set(static_cast<double>(disk_.total_bytes));
  reserve_gauge_.Set(static_cast<double>(reserve_));
  set_level(next_level());
  services_.wal.allow_growth(level_ == Level::kPlenty);
  return {};
}

void Space::run(Cancellation& stop) {
  while (!stop.cancelled()) {
    if (wanted_.wait(after(services_.runtime.clock(), kLookEvery), &stop) == Wake::kCancelled) {
      return;
    }
    const Status looked = look();
    if (!looked.ok()) {
      services_.observer.log.warn("disk", "cannot read how much space is free",
                                  {{"why", looked.to_string()}});
    }
  }
}

void Space::log_grew() {
  if (services_.wal.out_of_space()) set_level(Level::kFull);
  if (services_.wal.bytes_appended() - written_then_ > reserve_ / 16) wanted_.notify_one();
}

Space::Level Space::next_level() const {
  const auto lacks = [this](uint64_t mark, bool lacked) {
    return below(lacked ? with_margin(mark) : mark, 0);
  };
  if (services_.wal.out_of_space() || lacks(reserve_ / 2, level_ == Level::kFull)) {
    return Level::kFull;
  }
  return lacks(reserve_, level_ != Level::kPlenty) ? Level::kShort : Level::kPlenty;
}

void Space::set_level(Level level) {
  if (level == level_) return;
  const bool worse = level > level_;
  level_ = level;
  level_gauge_.Set(static_cast<double>(level));
  services_.observer.trace("disk.level", static_cast<uint64_t>(level), disk_.free_bytes);
  std::string_view what = "there is space again: accepting all writes";
  if (level == Level::kShort) {
    what = worse ? "short of space: refusing what takes more of it"
                 : "some space again: accepting entries of other leaders";
    if (worse) services_.runtime.probe("disk.short");
  } else if (level == Level::kFull) {
    what = "full: storing only deletes, and leading only shards that no other node can lead";
    services_.runtime.probe("disk.full");
  } else {
    services_.runtime.probe("disk.space_again");
  }
  services_.observer.log.write(worse ? observe::Level::kWarn : observe::Level::kInfo, "disk", what,
                               {{"free_bytes", disk_.free_bytes}, {"reserve_bytes", reserve_}});
  if (on_change_) {
    const NoYield no_yield;
    on_change_(level);
  }
}

Status Space::admit_body(size_t bytes, bool wanted, bool to_file) {
  if (to_file && services_.files->drives().has_data_drives()) return {};
  if ((!wanted && level_ != Level::kPlenty) || !admits_entries(bytes))
    return {Code::kNoSpace, "the disk of node " + services_.options.self.to_string() + " is full"};
  took(bytes);
  return {};
}

bool Space::short_for_bodies() const {
  if (level_ != Level::kPlenty) return true;
  return services_.files != nullptr && (services_.files->drives().is_full() || drives_are_full());
}

bool Space::copies_on_drives() const {
  return services_.files != nullptr && services_.options.copies_in_files &&
         services_.files->drives().has_data_drives();
}

bool Space::admits_fetched_chunks() const {
  return copies_on_drives() ? !services_.files->drives().is_full() : admits_entries(0);
}

void Space::body_did_not_fit() {
  drives_full_until_ = after(services_.runtime.clock(), kBodyDidNotFitFor);
}

bool Space::drives_are_full() const {
  return copies_on_drives() && (services_.files->drives().is_full() ||
                                services_.runtime.clock().now() < drives_full_until_);
}

DiskSpace Space::body_space() const {
  if (copies_on_drives()) return services_.files->drives().file_space();
  return {disk_.free_bytes - std::min(disk_.free_bytes, reserve_), disk_.total_bytes};
}

// Bodies are in their files before the flush, and a long log may have few rows.
bool Space::holds_flush() const {
  return !below(kBytesBesideAFlush, services_.kv.upkeep().room_needed().flush_bytes);
}

bool Space::admits_snapshot(size_t bytes) const {
  const uint64_t flush_bytes = services_.kv.upkeep().room_needed().flush_bytes;
  return !below(std::min(reserve_ / 8, kRoomToStart) + flush_bytes, with_taken(bytes));
}

// A delete that the kv cannot carry out would only take the last space.
bool Space::has_room_to_delete(uint64_t bytes) const {
  const kv::Upkeep::Room needed = services_.kv.upkeep().room_needed();
  const uint64_t mark =
      std::min(reserve_ / 8 * 3, kRoomToDelete) + needed.flush_bytes + needed.compaction_bytes;
  return !services_.wal.out_of_space() && !below(std::min(mark, reserve_ / 2), bytes);
}

Status Space::admit_little(std::string_view command) {
  const bool frees = !shard::takes_space(command);
  if (frees && has_room_to_delete(with_proposed(command.size()))) {
    services_.runtime.probe("disk.passed_while_short");
    return {};
  }
  wanted_.notify_one();
  frees ? services_.runtime.probe("disk.refused_all") : services_.runtime.probe("disk.refused");
  refused_.Increment();
  return {Code::kNoSpace, "the disk of node " + services_.options.self.to_string() + " is full"};
}

}  // namespace drumlin::replica
