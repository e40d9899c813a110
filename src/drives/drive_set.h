// DriveSet: the drives on which a node keeps body files, their health, and which one gets a new
// file.
//
// The data directory is the system drive. It gets all files while the node has no data drives. With
// data drives it gets files only if none of them can, and only until it is half full (further
// while the last data drive drains); they are moved later. A data drive that fails, stalls or is
// missing is left out, and the node keeps running. Nothing on such a drive counts as stored,
// and nothing as lost, until an operator gives the drive up. If the node has the last copies, a
// failed drive is still read, because a file system that has turned read-only has all its files.
//
// There is no index of files. Each file ranks the drives by a hash that is weighted by their sizes.
// It is written to one of the first, and looked for in that order.
//
// All calls run on the first reactor; those that yield say so.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "drives/body_file.h"
#include "drives/drive_queue.h"
#include "drives/labels.h"
#include "observe/observer.h"

namespace drumlin::drives {

struct DriveEntry {
  enum class State : uint8_t {
    kActive,
    kDraining,    // it gets no new files, and is forgotten when it is empty
    kStalled,     // a call has not returned; the drive is used again when it does
    kFailed,      // a write or a sync has failed; it is not used until an operator adds it again
    kMissing,     // the table lists it, but no directory has its label
    kUnlabelled,  // a configured directory that is no drive of this node
  };
  uint64_t id = 0;   // 0: the system drive, or an unlabelled directory
  std::string path;  // empty: the system drive
  TableRow::State recorded = TableRow::State::kActive;
  std::string problem;                // for operators; may be empty
  std::shared_ptr<DriveQueue> queue;  // null: it is not mounted
  uint64_t file_system = 0;
  DiskSpace space;              // at the last look, less the bytes written since
  bool displaced = false;       // of the system drive: it has taken a file instead of a data drive
  bool watched = false;         // a look at it is in progress
  std::set<uint32_t> prepared;  // shards whose directories were synced since it was mounted
  bool unlistable = false;      // it has been logged that a directory cannot be read
  // By shard, as of its last listing: the paths that this process may not read, up to a limit.
  std::map<uint32_t, std::vector<std::string>> forbidden = {};
  uint64_t other_node = 0;  // of a missing drive: the label at its path is of that node; 0: of none
  // Of a failed drive: see DriveSet::mount_failed().
  std::shared_ptr<DriveQueue> read_queue = nullptr;
  uint64_t read_ticks = 0;  // until it is unmounted, or until the next attempt to mount it
  // As of the last DriveSet::check_directories(). "" is the drive's own.
  std::vector<std::string> forbidden_directories = {};

  bool forbids_files_of(uint32_t shard) const;
  bool is_system() const { return path.empty(); }
  State state() const;
  bool usable() const { return state() == State::kActive || state() == State::kDraining; }
};
std::string_view name_of(DriveEntry::State state);
using DrivePtr = std::shared_ptr<DriveEntry>;

class DriveSet {
 public:
  struct Options {
    std::vector<std::string> paths;  // of data drives, absolute
    uint64_t node = 0;
    uint64_t incarnation = 0;
    uint64_t reserve_bytes = 0;  // stay free on each data drive; 0: by its size
    // Whether no other node may have this node's bodies. Then a slow drive is waited for longer.
    std::function<bool()> has_last_copies = [] { return false; };
    bool direct_io = true;                // for the chunks of body files
    size_t max_partial_files = SIZE_MAX;  // each takes a descriptor
  };
  static constexpr Duration kTick = 1s;
  static constexpr uint64_t kUnresponsiveTicks = 5;  // then other drives and nodes are used
  static constexpr uint64_t kLostTicks = 30;         // then the drive's files are fetched again

  // Mounts the drives. If the node never had data drives, it labels the configured directories that
  // are empty. Yields. Fails only if the system drive does.
  static Result<std::unique_ptr<DriveSet>> open(Runtime& runtime, observe::Observer observer,
                                                Options options);

  const Options& options() const { return options_; }
  // Watches the drives until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // The system drive is the first.
  const std::vector<DrivePtr>& all() const { return drives_; }
  bool has_data_drives() const;
  // The usable drives, in the order in which to look for the file.
  std::vector<DrivePtr> ranked(const FileId& id) const;
  // The failed drives that can be mounted, for reading only. None unless the node has the last
  // copies: other nodes are a better source than a drive that may take seconds for each error. A
  // drive is released soon after its last use, so that an operator can unmount it. Yields.
  std::vector<std::shared_ptr<DriveQueue>> mount_failed();
  // The drive for a new file. kNoSpace: none has room. The room of a system drive without data
  // drives is the caller's affair. `avoided`: are chosen only if no other data drive can be.
  Result<DrivePtr> choose(const FileId& id, uint64_t bytes,
                          const std::vector<const DriveEntry*>& avoided = {}) const;
  // Fragments may use half of a data drive's reserve: converting copies is what frees a full drive.
  bool has_room(const DriveEntry& drive, const FileId& id, uint64_t bytes) const;
  // This copy replaces larger files. It may use a quarter, which leaves room for its fragments.
  void let_use_reserve(const FileId& id);
  // Whether the node has data drives, and neither they nor the system drive take another chunk.
  bool is_full() const;
  // Whether the files of this drive should move to others.
  bool is_leaving(const DriveEntry& drive) const;
  // Whether the system drive has taken files for which a data drive has room by now.
  bool has_displaced_files() const { return drives_[0]->displaced && is_leaving(*drives_[0]); }
  // Whether a drive has stalled so recently that its files do not count as lost yet.
  bool awaits_drive() const;
  // Whether a drive cannot be asked. Then a file that is not found may still exist.
  bool away() const;
  // Of the data drives that take new files, without their reserves.
  DiskSpace data_space() const;
  // The same, and the part of the system drive that takes files for them.
  DiskSpace file_space() const;
  // Grows whenever files may have appeared or disappeared with a drive, or should move.
  uint64_t changes() const { return changes_; }
  // Called with each such change. Must not yield.
  void set_on_change(std::function<void()> callback) { on_change_ = std::move(callback); }

  // The result of a job that has changed the drive. Unless it is OK or a passing error, this fails
  // the drive, and returns kUnavailable; for the system drive it halts the node. Yields then.
  Status judge(const DrivePtr& drive, const Status& result);

  // Finds the directories in which this process may not create or remove body files. New files then
  // go to other drives, if there are any. Yields.
  void check_directories();
  // A directory of the drive cannot be read, which stops the repair of its shard. Fails a data
  // drive, unless it may have the last copies of its other files. May yield.
  void note_unlistable(const DrivePtr& drive, const Status& why);

  // For operators. Refusals name cause and remedy.

  // Decides whether the files of another data directory are of this cluster, and returns those that
  // must not be used. May yield.
  using CheckFiles = std::function<Result<std::vector<FileId>>(DriveQueue& drive)>;
  // Begins to use an empty directory, or uses a failed or draining drive again. With `adopt`, it
  // also takes over a directory with the body files of another node. Yields.
  // kUnavailable, here and from remove(): the change may be in effect, but is not durable yet.
  Status add(const std::string& path, const CheckFiles& adopt = {});
  // `name`: a path, or an id in hex. kNotFound.
  Result<DrivePtr> find(std::string_view name) const;
  // A usable drive is emptied first, unless `force`. The files of any other drive are given up, so
  // the caller must have checked what that costs. Yields.
  Status remove(std::string_view name, bool force);
  // Forgets a drive that is being drained, and has no files left. Yields.
  void emptied(const DrivePtr& drive);

 private:
  DriveSet(Runtime& runtime, observe::Observer observer, Options options);
  struct Mounted;
  // Which directories attach() takes: those in the table, also others with a label of this node, or
  // also empty ones and failed ones.
  enum class Accept : uint8_t { kListed, kLabelled, kEmpty };
  Status open_all();
  Result<Accept> read_table();
  Status write_table();
  void record();
  Status check_recorded() const;
  Result<Mounted> mount(const std::string& path);
  Status attach(const std::string& path, Accept accept, const CheckFiles& adopt = {});
  Status check_separate(const Mounted& mounted, const std::string& path);
  Status label(Mounted& mounted, const std::string& path);
  Status take_over(Mounted& mounted, const std::string& path, const CheckFiles& check);
  Status attach_failed(const DrivePtr& drive, const CheckFiles& adopt);
  void note_unusable(const std::string& path, const Status& why);
  void tick();
  void watch(const DrivePtr& drive);
  void look_for_missing();
  void forget(const DrivePtr& drive);
  void changed();
  uint64_t reserve_of(const DriveEntry& drive) const;

  Runtime& runtime_;
  observe::Observer observer_;
  const Options options_;
  std::vector<DrivePtr> drives_;
  // By path. While the queue of a directory exists, the directory is locked, or a job hangs in it.
  std::map<std::string, std::weak_ptr<DriveQueue>> queue_at_;
  std::deque<FileId> using_reserve_;  // the latest of let_use_reserve()
  std::function<void()> on_change_;
  Mutex recording_;
  Mutex mounting_failed_;
  uint64_t changes_ = 0;
  bool opened_ = false;
  bool table_outdated_ = false;  // its last write has failed, and is repeated
};

}  // namespace drumlin::drives
