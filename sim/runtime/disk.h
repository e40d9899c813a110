// SimDisk: the disk of one machine, which outlives processes and power cuts. A process uses it
// through the two interfaces of runtime/disk.h (disk_calls.h).
//
// Every file and directory has two states: the page cache, which calls read and change at once, and
// the platter. Changes wait between the two, in order, until a sync that began after them has
// ended.
//   kill       loses nothing: the page cache is the kernel's
//   power cut  each waiting change of a file survives, vanishes, or (a write) tears at 512-byte
//              sectors, on its own and out of order; bytes already on the platter are never
//              touched beyond what a waiting write covers. Of the changes waiting in a directory a
//              prefix survives; a file whose entry is gone is gone with its synced bytes.
// Stronger than POSIX in one point: a rename across directories is durable at once. The number of
// waiting changes is limited: the oldest are written back, as by a kernel.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "base/status.h"
#include "base/time.h"
#include "runtime/disk.h"
#include "sim/runtime/faults.h"
#include "sim/runtime/file_image.h"

namespace drumlin::sim {

struct DiskModel {
  Duration read_min = 20us, read_max = 100us;
  Duration write_min = 20us, write_max = 100us;
  Duration sync_min = 200us, sync_max = 2ms;
  Duration entry_min = 20us, entry_max = 100us;  // open, rename, remove, list ...
  uint64_t bytes_per_second = 1'000'000'000;
  uint32_t slow_per_million = 0;  // calls that take up to `slow_max` longer
  Duration slow_max = 100ms;
  bool garbage = true;  // a torn sector may have neither the old bytes nor the new
  uint64_t capacity_bytes = uint64_t{64} << 30;
};

enum class IoKind : uint8_t {
  kRead,
  kWrite,
  kSync,
  kTruncate,
  kPreallocate,
  kSize,
  kOpen,
  kRename,
  kRemove,
  kCreateDir,
  kSyncDir,
  kList,
  kSpace,
  kDropCache,
  kLink,
};
std::string_view io_name(IoKind kind);  // "disk.write"
// False for kOpen, although some of these calls create a file.
bool changes_the_disk(IoKind kind);

struct IoCall {
  IoKind kind;
  std::string_view path;
  uint64_t offset = 0;
  uint64_t length = 0;
  uint64_t content = 0;  // digest of what is written
};

class SimDisk {
 public:
  SimDisk(const DiskModel& model, Rng rng, FaultCounters& counters);
  ~SimDisk();
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;

  // -- For checkers: never yield, never fail, take no simulated time.

  // Whether after a power cut now the file would exist under this path, and have these bytes as in
  // the page cache.
  bool durable(std::string_view path, uint64_t offset, uint64_t length) const;
  // Bytes on the platter (the path is resolved there too), cut at the file's end; "" if there is no
  // file.
  std::string platter_read(std::string_view path, uint64_t offset, size_t n) const;
  // The same for the page cache.
  std::string cache_read(std::string_view path, uint64_t offset, size_t n) const;
  uint64_t unsynced_changes() const;
  // Whether both paths are names of one file.
  bool same_file(std::string_view a, std::string_view b) const;

  // `observer` sees each call before its effect.
  void add_call_observer(std::function<void(const IoCall&)> observer) {
    observers_.push_back(std::move(observer));
  }
  void remove_call_observers() { observers_.clear(); }

  // -- Faults.

  // Called at the end of every disk call, before its effect. An error becomes the call's result,
  // and the call has no effect; for a sync see FileImage::fail_sync. Null: no faults.
  using FaultHook = std::function<Status(const IoCall&)>;
  void set_fault_hook(FaultHook hook) { fault_hook_ = std::move(hook); }
  // All calls take `factor` times as long from now on (1: normal).
  void set_slowdown(uint32_t factor);
  // No call ends before `until`, nor before the end of an earlier stall. With `only_changes`, reads
  // go on, as in a frozen file system.
  void stall_until(Instant until, bool only_changes = false);
  bool stalled(Instant now) const { return stalled_until_ > now; }
  // For later calls. Those that are under way take as long as it was to last.
  void end_stall() { stalled_until_ = reads_stalled_until_ = {}; }
  // The disk accepts this many more bytes, and then is full; kNoLimit: up to its own capacity.
  static constexpr uint64_t kNoLimit = UINT64_MAX;
  // With `of_inodes` only the creation of files and directories fails then, and files still grow.
  void limit_free(uint64_t bytes, bool of_inodes = false);
  bool limited_by_inodes() const { return limited() && of_inodes_; }
  // Sets the size of the file system, of which other programs use `foreign_bytes`.
  void resize(uint64_t bytes, uint64_t foreign_bytes = 0) {
    model_.capacity_bytes = bytes;
    foreign_ = std::min(foreign_bytes, bytes);
  }
  // The size of all files.
  uint64_t used_bytes() const;
  // Called when a write finds no space, with the rest of limit_free().
  void set_full_hook(std::function<void(uint64_t)> hook) { full_hook_ = std::move(hook); }
  // Whether one of these faults is in effect now.
  bool slow(Instant now) const {
    return slowdown_ != 1 || std::max(stalled_until_, held_until_) > now;
  }
  bool limited() const { return limit_ != kNoLimit; }
  // Number of failed calls so far: faults, and writes to a full disk.
  uint64_t errors() const { return errors_; }
  // Counts a failure that a fault has caused above the disk's calls.
  void count_error() { ++errors_; }
  // Decides which waiting changes survive (see above). REQUIRES: no process on the machine.
  void power_cut();
  // A copy of the platter's present content, like a copy of all files: each hard link becomes a
  // file of its own. Opaque.
  std::shared_ptr<const Inode> image() const;
  // Replaces the content of the disk by that of the image; null: the disk is empty. REQUIRES: no
  // process on the machine. The image can be used again.
  void replace(const std::shared_ptr<const Inode>& image);
  // Flips one bit of a stored byte, on the platter and in the page cache. False if there is none.
  bool flip_bit(std::string_view path, uint64_t offset, unsigned bit);

  // -- For disk_calls.h: effects without latency and faults. Paths are valid.
  Result<std::shared_ptr<Inode>> open(std::string_view path, OpenMode mode);
  Status rename(std::string_view from, std::string_view to);
  Status link(std::string_view from, std::string_view to);
  Status remove(std::string_view path);
  Status create_dir(std::string_view path);
  Result<std::shared_ptr<Inode>> directory(std::string_view path) const;
  Result<std::vector<DirEntry>> list(std::string_view path) const;
  uint64_t free_bytes() const;
  uint64_t total_bytes() const { return model_.capacity_bytes; }
  // kNoSpace beyond the capacity; the part that fits is written.
  Status write(Inode& inode, uint64_t offset, std::string_view bytes);
  // The effect of a failed write: a drawn part of it is written.
  void write_in_part(Inode& inode, uint64_t offset, std::string_view bytes);
  Status preallocate(Inode& inode, uint64_t size);
  Status truncate(Inode& inode, uint64_t size);
  void fail_sync(Inode& inode, uint64_t mark) { inode.file.fail_sync(mark, sync_rng_); }
  Status fault(const IoCall& call);
  Duration latency(const IoCall& call, Instant now);
  // When the present stall ends, for a call that waits for it.
  Instant held_until(IoKind kind) {
    held_until_ = std::max(held_until_, stalled_until_);
    return changes_the_disk(kind) ? stalled_until_ : reads_stalled_until_;
  }

 private:
  struct Place;
  Result<Place> locate(std::string_view path) const;
  const Inode* find_on_platter(std::string_view path) const;
  Status reserve(uint64_t from, uint64_t to);
  uint64_t capacity() const { return std::min(limit_, model_.capacity_bytes - foreign_); }
  Status full();
  Status take_inode();

  DiskModel model_;
  Rng rng_;  // for latencies; rare events have streams of their own
  Rng sync_rng_;
  FaultCounters& counters_;
  FaultHook fault_hook_;
  std::vector<std::function<void(const IoCall&)>> observers_;
  std::function<void(uint64_t)> full_hook_;
  uint32_t slowdown_ = 1;
  Instant stalled_until_{};
  Instant reads_stalled_until_{};
  Instant held_until_{};       // the last call that a stall has delayed ends then
  bool slowdown_felt_ = true;  // whether a call has been delayed since it was set
  bool stall_felt_ = true;
  uint64_t power_cuts_ = 0;
  uint64_t limit_ = kNoLimit;  // set by a fault, below the model's capacity
  uint64_t left_ = 0;          // free bytes when it was set
  bool of_inodes_ = false;
  uint64_t foreign_ = 0;
  uint64_t errors_ = 0;
  uint64_t used_ = 0;  // an upper limit of the files' size; counted again when the disk seems full
  std::shared_ptr<Inode> root_;
};

}  // namespace drumlin::sim
