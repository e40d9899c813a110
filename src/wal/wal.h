// Wal: the one write-ahead log of a node, shared by all of its Raft groups, so that everything
// waiting shares one sync (group commit).
//
// append() queues and returns at once; a writer fiber takes all that is queued, writes it as one
// batch, syncs once and tells. An LSN is the number of a record, from 1, in the order of append()
// calls; a record counts once durable() has reached its LSN.
//
// Invariants
//   - At most one batch is written and not yet synced. Hence only the last batch of the log can be
//     torn; anything before it that does not match its checksum was damaged after it had been durable.
//   - A file's successor is created only when the file is synced whole and without zeros at its end,
//     and its own header is durable before the first batch goes in.
//   - When nothing more comes, a marker states that all of the log is durable: from then on damage anywhere
//     is known as damage.
//   - A failed write or sync halts the node: it is never retried (Rebello et al., ATC'20). But for one: a
//     write that finds the disk full is done again, the same bytes at the same place, until there is room.
//     Nothing of the batch has been told to anybody by then, none follows it, and what is there of it is what
//     any write under way leaves: a crash meanwhile finds a torn tail. At open() a full disk is an error.
//
// Torn is not corrupt. Each batch says how far the log was durable when it was written. open() cuts
// a bad batch at the end of the log if nothing says that it was ever durable. If something does, records
// that are still intact are taken (wal/salvage.h), and whoever opens the log hears of the others as a Hole: an
// acknowledged entry is never dropped silently. Damaged bytes are left as they are. What a cut leaves is synced
// before it counts. The bytes are described in wal/format.h.
//
// The log is shortened at its front by whole files: cut() says which entries are not needed any more,
// reclaim() removes the oldest files that hold none that are. Every batch says from where on there must
// be files, so one that is missing is noticed. Where each group's log begins is for its user to say, in
// records (with index 0) that reclaim() writes first.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "base/time.h"
#include "observe/observer.h"
#include "runtime/runtime.h"
#include "wal/record.h"

namespace drumlin::wal {

// Records that the log has lost, or may have.
struct Hole {
  std::string file;
  uint64_t offset = 0;
  std::string why;
  struct AffectedGroup {
    GroupId group;
    // Where its log ended with the batch that is damaged. 0: what is lost has no index.
    LogIndex last_index;
    Term last_term;
    bool operator==(const AffectedGroup&) const = default;
  };
  std::vector<AffectedGroup> groups;  // whose
  bool any_group = false;             // that is not known: any group's
  // The log ends here with a write that nothing calls durable, and is about to be cut. Mostly it never was.
  // It always concerns any group.
  bool torn = false;
};

// When a record counts.
enum class SyncPolicy : uint8_t {
  kAlways,    // once it is on stable storage
  kInterval,  // once the operating system has it; synced after Options::sync_interval at the latest
  kNever,     // the same; synced when a file of the log ends, and by close()
};
// "always", "interval", "never".
std::string_view name_of(SyncPolicy policy);
std::optional<SyncPolicy> sync_policy(std::string_view name);

class Wal {
 public:
  struct Options {
    std::string directory = "wal";
    // Under any but kAlways a machine that loses power may lose the end of the log, of which others were told: its
    // user must know what that means. A process that dies loses nothing.
    SyncPolicy sync = SyncPolicy::kAlways;
    Duration sync_interval = 100ms;
    // Those who waited for the last batch mostly come again at once: so long the next one waits for as many
    // calls as that had, but no longer than that took to write and sync. 0: not at all.
    Duration gather = {};
    // A batch that would take a file past this begins a new one. A batch larger than it gets its
    // own.
    uint64_t segment_bytes = 64 << 20;
    // The last file is filled with zeros ahead of the log, ever further as it grows but never by more
    // than this, so that most syncs find the space there: a file that grows with every batch costs
    // the file system a transaction of its own each time. 0: never.
    uint64_t grow_bytes = 0;
    // So many files that are not needed any more are kept, to be written over: that is cheaper still.
    size_t spare_files = 0;
    // lend() gives entries of at least this size (0: none), while they are at least this percentage of
    // the recent log: the rest of a file that is kept for them is waste. Entries of a sixteenth of
    // the size count too, if their batch has a quarter of it.
    uint64_t lend_bytes = 0;
    uint32_t lend_percent = 0;
    // Batches of large entries bypass the page cache, if they are synced at once.
    bool direct_io = false;
    // What one write takes from the queue; one append() call larger than it is a batch of its own.
    size_t max_batch_bytes = 8 << 20;
    // overloaded() from here on, for each Source. append() itself never refuses: admission is the
    // caller's.
    size_t queue_bytes = 64 << 20;
    // Boot counter of the node (superblock); written into batches. A log of a later boot is
    // refused.
    uint64_t epoch = 0;
    // So long after the last sync a marker states that all of it is durable. Until then damage to the last
    // batch would pass for a torn tail.
    Duration idle_marker = 500ms;
    // The log must be there (the node has been formatted): an empty directory is kCorrupt.
    bool must_exist = false;
  };
  // Gets each record of the log once, in order, replaced ones included. May yield. An error ends
  // open().
  using Visitor = std::function<Status(const Record&, const Location&)>;
  // Gets each hole where it lies in the order of records; what the groups concerned have before it and after it
  // does not fit together. `reread` gives entries from before it, of which later nothing is known (but the
  // records of a torn end were none). May yield; what must be remembered of a torn end must be durable on
  // return. An error ends open(). Without one, holes are kCorrupt and torn ends are cut.
  using Reread =
      std::function<Result<std::vector<Record>>(GroupId group, LogIndex first, LogIndex last)>;
  using HoleVisitor = std::function<Status(const Hole&, const Reread& reread)>;

  // Who brings records. Each has a queue_bytes of its own: what leaders elsewhere send must not keep out
  // what this node proposes, nor the other way round.
  enum class Source : uint8_t { kOwn, kPeer };

  // Reads the log, cuts a torn tail, makes what is left durable, starts the writer. Memory: one
  // batch and the index (12 bytes a record). Yields. kCorrupt ("wal corrupt: <file> at offset <n>:
  // <why>"), kUnsupported for another format version, errors of the disk and of the visitor.
  static Result<std::unique_ptr<Wal>> open(Runtime& runtime, observe::Observer observer,
                                           Options options, const Visitor& visitor,
                                           const HoleVisitor& holes = {});
  // Drops what is not written yet. Does not yield.
  ~Wal();
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  // Queues the records; never yields. The records of one call lie in one batch. A record at or
  // before its group's last index replaces the suffix from there; one further than the next index
  // (a snapshot took the place of what is between) starts the group's log anew. Returns the LSN
  // that durable() must reach. `must_sync`: they count only once synced, under every policy.
  Lsn append(std::vector<Record> records, Source source = Source::kOwn, bool must_sync = false);

  // The highest LSN that counts, see SyncPolicy. After open(): all that was found.
  Lsn durable() const;
  // The highest LSN that is on stable storage, under any policy.
  Lsn synced() const;
  // The last that open() found, before it wrote anything itself (a marker has an LSN too), a torn end that it cut
  // included; the highest there is if nobody can say where that ended. Does not yield.
  Lsn found() const;
  // Called on the writer fiber after each sync with the new durable(). Must not yield.
  void set_on_durable(std::function<void(Lsn)> callback);
  // kTimeout at the deadline, kCancelled if the log closes first.
  Status wait_durable(Lsn lsn, Instant deadline);

  // Since when the write or sync that is under way has been so; empty if there is none. Does not yield.
  std::optional<Instant> writing_since() const;
  // A write has found the disk full, and waits for room. Does not yield.
  bool out_of_space() const;
  // Whether zeros may be written ahead of the log (Options::grow_bytes); at first they may. They
  // only make syncs faster, and take space that the caller has not counted. Does not yield.
  void allow_growth(bool allowed);

  bool overloaded(Source source = Source::kOwn) const;
  size_t queued_bytes() const;  // queued or being written, of all sources
  // Bytes of the log over its life, file headers left out, the queue included. Only grows.
  uint64_t bytes_appended() const;

  // The records [first, last] of a group, in order, as far as they are there and their data fits
  // max_bytes; at least one. Checksums are verified. Yields unless all are still queued. kNotFound
  // if `first` is not there, kCorrupt with file and offset.
  Result<std::vector<Record>> read(GroupId group, LogIndex first, LogIndex last, size_t max_bytes);

  // Empty if there is no such record, or it is not written yet. Does not yield.
  std::optional<Location> locate(GroupId group, LogIndex index) const;
  // Where the data of an entry of `bytes` are, for a user who wants to keep them there: they are on
  // stable storage, and the log never writes over them. The name of the file goes with reclaim(), so
  // the user gives it another. Empty: the entry is not worth it (Options::lend_bytes), is not synced,
  // or lies in a file from before open(). Does not yield.
  struct Loan {
    std::string file;
    uint64_t offset = 0;
  };
  std::optional<Loan> lend(GroupId group, LogIndex index, size_t bytes);
  // The last index of a group's log, queued ones included; 0 if none. Does not yield.
  LogIndex last_index(GroupId group) const;

  // Of each group that has entries in files older than the newest `keep_bytes` of the log: the last index
  // of these. Does not yield.
  std::map<GroupId, LogIndex> older_than(uint64_t keep_bytes) const;
  // The group's entries up to and with `last` are gone: read() does not find them. Does not yield.
  void cut(GroupId group, LogIndex last);
  // If there are old files in which no entry is left: appends `marks`, at least one, and once these are
  // durable takes the files away. One call at a time. Yields. Errors are the disk's; kCancelled if the log
  // closes first. After one it is undecided how many files are gone. `keep_spares`: see Options::spare_files;
  // without it none are kept, and those that there are go too.
  Status reclaim(std::vector<Record> marks, bool keep_spares = true);
  // reclaim() never removes the newest file. If that is worth removing, this has the writer begin
  // another one. Does not yield.
  void rotate_if_large();
  uint64_t retained_bytes() const;  // of the log as it is now, the queue included

  // The files, oldest first. For people. Does not yield.
  struct FileStatus {
    std::string path;
    Lsn first;
    uint64_t bytes = 0;  // of batches
    uint64_t live = 0;   // entries in it that are still needed
  };
  std::vector<FileStatus> files() const;
  Lsn last() const;                                // given out; durable() follows it
  const observe::Histogram& sync_seconds() const;  // syncs, with what each has written

  // Writes what is queued, leaves a note that all of it is durable, stops the writer. Yields.
  // Nothing may be appended once it has been called. Idempotent. kNoSpace: the disk is full, and what was
  // queued is dropped; none of it was ever durable.
  Status close();

 private:
  struct State;
  explicit Wal(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;  // shared with the writer fiber, which may outlive this object
};

}  // namespace drumlin::wal
