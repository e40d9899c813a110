// Stores each body in a file of its own, for users who want to see them with `ls` or read them
// without Drumlin. Slower than segments, since each file must be created, synced and removed.
//
// A file name consists of the body's label, if the batch that began the file has one
// (kv::Batch::set_label()), and a name for the engine: "photos/2024%2Fcat.jpg@<name>", else
// "_/<name>". The engine does not depend on the label.
//
// Bytes in a file are never overwritten, so that a reader of an older snapshot finds the old value.
// A value that replaces another gets a new file, `<name>~2` and so on, until the old file is
// removed. Bodies are never replaced, so their files have the plain name.
//
// Row, the value of a key in the kv, little-endian
//    0 "DrFP"   4 u32 crc32c of the value   8 u32 its length   12 u64 its offset in the file
//   20 u32 length of the head   24 head   then the path of the file
// The head is the part of a body's row besides its bytes; it is not in the file.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/flag_lock.h"
#include "base/probe.h"
#include "bodies/api/values.h"
#include "bodies/file/home.h"
#include "runtime/disk.h"

namespace drumlin::bodies {

class FileValues final : public Values {
 public:
  struct Options {
    std::string directory;  // created if it does not exist; its parent must exist
    std::function<Home(std::string_view key, std::string_view value)> home;
    // The Home::rows of other keys that may adopt the same file as this key. May be empty.
    std::function<std::vector<std::string>(std::string_view key)> twins;
    // tidy() flushes the kv after so many removed values, or 16 MiB of them.
    uint64_t tidy_rows = 256;
    ProbeSink* probes = nullptr;  // may be null
  };
  // `disk` must outlive it. Every error names the path.
  static Result<std::unique_ptr<FileValues>> open(BlockingDisk& disk, Options options);

  bool is_row(std::string_view value) const override;
  bool matches(std::string_view row, std::string_view value) const override;
  bool may_adopt(std::string_view key, std::string_view row, const kv::Kv& rows) const override;
  Status forget(std::span<const Lost> keys, const kv::Kv& rows, kv::Access access) override;
  Status append(std::span<const Value> values, const kv::Kv& rows, kv::Access access,
                std::vector<std::string>& out) override;
  Status sync() override;
  std::shared_ptr<const Reader> reader(const std::function<void()>& meanwhile) const override;
  bool untidy(bool tight) const override;
  Status tidy(Rows& rows) override;
  // Reads all rows, and opens each file.
  Result<kv::FileFindings> check_files(bool begins, Rows& rows) override;
  void protect_old_files(bool on) override { protecting_ = on; }

 private:
  class OpenReader;
  // When each reader began. Files that were removed later stay readable for it.
  struct Readers {
    LockFlag changing;
    uint64_t now = 0;
    std::multiset<uint64_t> since;
  };
  struct Written {
    std::string path;
    std::shared_ptr<BlockingFile> file;
  };
  struct PendingRemoval {
    uint64_t since = 0;
    std::vector<std::string> paths;
  };
  struct RemovalCandidate {
    std::string rows;  // common prefix of the keys whose rows may refer to it
    uint64_t lost_bytes = 0;
    bool counted = false;  // by the last tidy(), which may have found a row that refers to it
  };
  struct Sweep {
    std::vector<uint64_t> named;  // hashes of paths: a collision only delays the removal of a file
    std::vector<std::string> directories;  // still to be swept
  };
  FileValues(BlockingDisk& disk, Options options) : disk_(disk), options_(std::move(options)) {}

  Status find();
  Result<std::vector<std::string>> directories() const;
  Status write(std::span<const Value> values, const kv::Kv& rows,
               std::map<std::string, std::string>& begun, std::vector<std::string>& out);
  std::string full(std::string_view path) const {
    return options_.directory + "/" + std::string(path);
  }
  Result<std::string> choose_file(const Home& home, std::string_view label, const kv::View& rows,
                                  bool occupied, std::map<std::string, std::string>& begun);
  Result<std::string> begin_file(const Home& home, std::string_view label, bool alone,
                                 std::map<std::string, std::string>& begun);
  Result<std::unique_ptr<BlockingFile>> open_again(const std::string& path);
  Status sync_and_close(Written& one);
  void fail(const Status& why);
  void loses(const std::string& row, const std::string& rows);
  bool sweep_due() const { return !swept_ && !protecting_; }
  Status sweep(Rows& rows);
  Result<Sweep> begin_sweep(Rows& rows) const;
  Status sweep_directory(const std::string& directory, const std::vector<uint64_t>& named);
  Status remove(const std::string& path);
  Status end_files(Rows& rows);
  bool may_remove() const;
  Status remove_gone();
  Status failed() const { return failed_ ? failure_ : Status(); }

  BlockingDisk& disk_;
  const Options options_;
  const std::shared_ptr<Readers> readers_ = std::make_shared<Readers>();
  mutable LockFlag changing_;  // protects the next four members
  // Files that have lost a value, or never had one.
  std::map<std::string, RemovalCandidate> ending_;
  std::set<std::string> made_;  // files created since the start, until the sweep has ended
  // Files with new bytes, and the directories of new files. The files stay open, because the kernel
  // reports a failed write-back only to descriptors that were open at the time.
  std::vector<Written> unsynced_;
  std::set<std::string> unsynced_directories_;
  std::atomic<uint64_t> lost_rows_ = 0;  // since the last tidy()
  std::atomic<uint64_t> lost_bytes_ = 0;
  std::atomic<bool> swept_ = false;
  std::atomic<bool> protecting_ = false;
  std::string check_from_;                 // used by check_files()
  std::optional<Sweep> sweep_;             // used by tidy()
  std::deque<PendingRemoval> gone_;        // used by tidy()
  std::atomic<uint64_t> oldest_gone_ = 0;  // 0: none
  LockFlag syncing_;
  std::atomic<bool> failed_ = false;  // once true, failure_ does not change:
  Status failure_;
};

}  // namespace drumlin::bodies
