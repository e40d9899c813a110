// Segments: append-only files with values. A file is removed as a whole when it has no live values.
// Files of the log can be segments too: see borrow().
//
// All calls block: use them in an offload job, or from within a call of the kv. Callable from any
// thread. With kNonBlocking they wait neither for the disk nor for each other, and return
// kWouldBlock instead.
//
// Appended values are durable after the next successful sync(). After a failed sync, every append
// and sync fails with the same error: the disk may lack bytes that the cache still shows.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/flag_lock.h"
#include "bodies/log/file_table.h"
#include "bodies/log/format.h"
#include "bodies/log/open_files.h"
#include "kv/api/kv.h"
#include "runtime/disk.h"

namespace drumlin::bodies {

// For messages.
std::string where(const Place& place);

class Segments {
 public:
  struct Options {
    std::string directory;                // created if it does not exist; its parent must exist
    uint64_t segment_bytes = 256u << 20;  // a larger file gets no further records
    uint64_t salt = 0;                    // drawn at random for each opening
    size_t most_open = 128;               // number of open files: see OpenFiles
    uint64_t boot = 0;                    // the node's boot counter: see continue_after()
  };
  // A caller that holds a file can read it even after its removal.
  using Files = FileTable;
  using Set = std::shared_ptr<const Files>;
  struct Value {
    std::string_view key;
    const Rope* data = nullptr;
    Codec codec = Codec::kNone;  // compression that was already applied
  };

  // `disk` must outlive it. Every error names the path.
  static Result<std::unique_ptr<Segments>> open(BlockingDisk& disk, Options options);

  // Makes new files get numbers that no file has had, even one that is absent now: somebody may
  // copy it back. `highest` is the last number that the kv has recorded, in that boot. A crash may
  // have taken the records of further ones, so each boot since then has a range of its own. Call it
  // before the first append() or borrow().
  void continue_after(uint32_t highest, uint64_t boot);
  uint64_t boot() const { return options_.boot; }
  const std::string& directory() const { return options_.directory; }
  bool is_forbidden() const { return disk_.is_forbidden(options_.directory); }

  // Appends the values in order; together at most 2 GiB. With kNonBlocking they only go into a
  // buffer, from which they can be read at once.
  Status append(std::span<const Value> values, kv::Access access, std::vector<Place>& places);
  uint64_t buffered_bytes() const { return buffered_; }
  // Writes the buffered values to their files. After an error they stay in memory.
  Status write_back();
  Status sync();
  // Links the log file that has these bytes as a segment, durably, and returns its number.
  // Nothing: the bytes must be appended instead, because the link has failed, or because newer
  // log files have replaced this one. Later files of the log must have greater names.
  Result<std::optional<uint32_t>> borrow(const kv::FileBytes& bytes, kv::Access access);
  uint64_t links() const { return links_; }  // made since the start
  // Reads the sizes of the links again to which the log may have appended since the last call, and
  // returns their numbers.
  std::set<uint32_t> measure_links();
  // A hash of the file's header, which tells it from other files that had its number. 0 if the
  // header cannot be read.
  uint64_t identify(uint32_t number) const;
  // The highest number that a segment has had, and the same at the start. 0: none.
  uint32_t newest() const { return newest_; }
  uint32_t newest_old() const { return newest_old_; }

  // The segments that the directory has now, by number.
  Result<std::map<uint32_t, DirEntry>> list() const;
  std::string path_of(const Place& place) const;
  // Uses this listed file from now on, because it was absent at the start, or may have been replaced
  // from outside. Unless `was_absent`, it does nothing if the segment has been removed meanwhile.
  // REQUIRES: the segment is sealed and synced.
  void reopen(uint32_t number, const DirEntry& entry, bool was_absent);

  // Returns the current files together with the result of `with`: no file is removed in between.
  template <typename With>
  auto files(const With& with) const {
    const FlagLock lock(changing_);
    return with(files_);
  }
  Set files() const {
    return files([](const Set& set) { return set; });
  }
  // Reads the stored bytes without decompressing them. kNotFound: the segment does not exist.
  // kCorrupt: the bytes do not match the checksum, or cannot be read.
  Result<std::string> read(const Files& files, const Place& place, kv::Access access) const;
  // The same. REQUIRES: `into` has Place::stored_bytes().
  Result<kv::Copied> read_into(const Files& files, const Place& place, kv::Access access,
                               std::span<char> into) const;

  // Bytes that existed at the start, and all that were appended since. Never decreases.
  uint64_t written() const { return written_; }
  uint64_t segment_bytes() const { return options_.segment_bytes; }
  // Free space of the disk; 0 if unknown.
  uint64_t free_bytes() const;
  // The segments that may still get values: the one that is being appended to, and the newest file of
  // the log, unless the log has removed it. Other files of the log get none after this call.
  std::vector<uint32_t> growing();
  // No present segment gets further values.
  void seal();
  // Removes files to which no durable row of the kv refers. REQUIRES: none is growing().
  Status remove(std::span<const uint32_t> numbers);

 private:
  Segments(BlockingDisk& disk, Options options)
      : disk_(disk), options_(std::move(options)), open_(disk, options_.most_open) {}
  Status create_directory();
  Status find();
  std::shared_ptr<SegmentFile> file_for(uint32_t number, const DirEntry& entry) const;
  Status check_version(const SegmentFile& file);
  Status write_back(const std::shared_ptr<SegmentFile>& file);
  Status begin_file();
  void end_file();
  Result<std::shared_ptr<SegmentFile>> link(std::string_view path);
  void keep_borrowed(size_t newest);
  void measure(const std::shared_ptr<SegmentFile>& link);
  void extend(SegmentFile& file, uint64_t bytes);
  void set_file(uint32_t number, std::shared_ptr<SegmentFile> file);
  std::vector<std::shared_ptr<SegmentFile>> files_to_sync();
  Status failed() const;

  BlockingDisk& disk_;
  const Options options_;
  mutable OpenFiles open_;
  mutable LockFlag changing_;  // protects the next two members
  Set files_ = std::make_shared<Files>();
  std::set<uint32_t> to_sync_;         // the files that grow, or have bytes that are not durable
  mutable LockFlag appending_;         // protects the next five members
  std::shared_ptr<SegmentFile> last_;  // null: the next append creates one
  std::shared_ptr<BlockingFile> last_file_;
  // The files of the log that may still get values, by their paths there. Null: the link has failed.
  std::map<std::string, std::shared_ptr<SegmentFile>, std::less<>> borrowed_;
  std::set<uint32_t> to_measure_;  // the newest link at the last measure_links(), and later ones
  uint32_t next_ = 1;
  std::atomic<uint32_t> newest_old_ = 0;
  std::atomic<uint32_t> newest_ = 0;
  std::atomic<uint64_t> written_ = 0;
  std::atomic<uint64_t> buffered_ = 0;
  std::atomic<uint64_t> links_ = 0;
  LockFlag syncing_;
  std::atomic<bool> failed_ = false;  // once true, the failure does not change:
  Status failure_;
};

}  // namespace drumlin::bodies
