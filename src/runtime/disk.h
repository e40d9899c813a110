// Disk: files and directories of one node, in two faces with the same calls.
//
//   Disk, File                   for fibers: calls may yield
//   BlockingDisk, BlockingFile   never yield; only inside an offload job or a kv call. In simulation
//                                their latency is summed and charged after the call.
//
// Durability: written bytes survive a crash only after sync() of the file; a created, renamed or
// removed entry only after sync_dir() of its directory. Until then each may, on its own, survive,
// vanish or (bytes) tear. Every call may fail. A failed sync is final: the pages may be marked clean
// although they never reached the platter (Rebello et al., ATC'20), so it must not be retried; the
// caller fences its store and halts the node.
//
// kNoSpace is never the answer of a sync (there it is kIo): whoever gets it from write_and_sync() knows that
// nothing was synced. Some of the bytes may be there, and the same may be written again.
//
// Paths are relative to the node's data directory, with '/' between parts; "" is that directory.
// Errors: kNotFound, kAlreadyExists, kNoSpace, kPermissionDenied, kExhausted (open files), kIo.
// kPermissionDenied without Reason::kForbiddenPath may be a file system that has turned read-only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace drumlin {

enum class OpenMode : unsigned char {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreate,     // read and write; made if missing
  kCreateNew,  // read and write; kAlreadyExists if there
};

// Tells whether two paths lead to one file or directory, as by a link or a second mount.
struct FileIdentity {
  uint64_t device = 0;
  uint64_t inode = 0;  // 0: not known
  uint64_t names = 1;  // its hard links

  bool is_same(const FileIdentity& other) const {
    return inode != 0 && inode == other.inode && device == other.device;
  }
};

struct DirEntry {
  std::string name;
  bool is_directory = false;
  uint64_t size_bytes = 0;
  bool readable = true;  // false: its owner and mode forbid this process to read it
  FileIdentity identity = {};
};

// Of the file system below the data directory.
struct DiskSpace {
  uint64_t free_bytes = 0;  // that this process may take
  uint64_t total_bytes = 0;
  // `free_bytes` is lower than the free blocks, because a smaller share of the inodes is left.
  bool limited_by_inodes = false;
};

// The calls of a file. Positions and sizes are in bytes. Calls of several threads may overlap if they touch different
// bytes. Closing is the destructor's; it syncs
// nothing.
class FileCalls {
 public:
  virtual ~FileCalls() = default;
  // Bytes read; fewer than asked only at the end of the file.
  virtual Result<size_t> read_at(uint64_t offset, std::span<char> into) = 0;
  // True if all of it was read, and at once: it neither yields nor waits for the device. Else `into` may hold anything.
  virtual bool read_cached(uint64_t /*offset*/, std::span<char> /*into*/) { return false; }
  // Writes all of it, extending the file (a gap reads as zeros) if need be.
  virtual Status write_at(uint64_t offset, std::string_view bytes) = 0;
  // Everything written by calls that returned before this one began, and the size, is durable after.
  virtual Status sync() = 0;
  virtual Status truncate(uint64_t size) = 0;
  // Reserves space up to `size` and extends the file to it; the new bytes read as zeros.
  virtual Status preallocate(uint64_t size) = 0;
  virtual Result<uint64_t> size() = 0;
  virtual Result<FileIdentity> identity() { return FileIdentity(); }
  // What the page cache holds of this file and takes for clean is forgotten: later reads see what the disk
  // holds. After a sync that failed in an earlier life of the process the two may differ.
  virtual Status drop_cache() = 0;
};

template <typename FileType>
class DiskCalls {
 public:
  virtual ~DiskCalls() = default;
  virtual Result<std::unique_ptr<FileType>> open(std::string_view path, OpenMode mode) = 0;
  // Atomic; replaces `to` if it exists.
  virtual Status rename(std::string_view from, std::string_view to) = 0;
  virtual Status remove(std::string_view path) = 0;      // a file, or an empty directory
  virtual Status create_dir(std::string_view path) = 0;  // OK if it is there already
  virtual Status sync_dir(std::string_view path) = 0;
  virtual Result<std::vector<DirEntry>> list(std::string_view path) = 0;  // sorted by name
  virtual Result<DiskSpace> space() = 0;
};

inline std::string join_pieces(std::span<const std::string_view> pieces) {
  std::string joined;
  for (const std::string_view piece : pieces)
    joined += piece;
  return joined;
}

class BlockingFile : public FileCalls {
 public:
  // write_at() of the pieces one after the other. An implementation may save joining them.
  virtual Status write_pieces(uint64_t offset, std::span<const std::string_view> pieces) {
    return write_at(offset, join_pieces(pieces));
  }
  // write_at() of many bytes that will not be read soon. An implementation may bypass the page cache.
  // They are still durable only after sync().
  virtual Status write_direct(uint64_t offset, std::string_view bytes) {
    return write_at(offset, bytes);
  }
  // A hint: whether later reads may bring more into the page cache than they ask for, as at first.
  virtual void allow_read_ahead(bool /*allowed*/) {}
};
class BlockingDisk : public DiskCalls<BlockingFile> {
 public:
  // Gives the file `from` a second name (a hard link), which must not exist yet. Not every file
  // system can do this.
  virtual Status link(std::string_view /*from*/, std::string_view /*to*/) {
    return {Code::kUnsupported, "this disk has no hard links"};
  }
  // Whether the directory exists, and its owner and mode forbid this process to list or change it.
  virtual bool is_forbidden(std::string_view /*directory*/) { return false; }
};

class File : public FileCalls {
 public:
  // write_at(), then sync(): an implementation may save the way in between.
  virtual Status write_and_sync(uint64_t offset, std::string_view bytes) {
    DRUMLIN_TRY(write_at(offset, bytes));
    return sync();
  }
  enum class Then : unsigned char {
    kNothing,
    kSync,
    kSyncUncached,  // and the bytes may bypass the page cache, as in BlockingFile::write_direct()
  };
  // write_at(), and sync() if asked, of pieces made on the way. If fibers share a thread, `make`
  // runs on another one: it spares them the work, and must touch nothing that may change meanwhile.
  // The bytes must stay until the call returns.
  using Maker = std::function<std::vector<std::string_view>()>;
  virtual Status write_made(uint64_t offset, const Maker& make, Then then) {
    const std::string bytes = join_pieces(make());
    return then == Then::kNothing ? write_at(offset, bytes) : write_and_sync(offset, bytes);
  }
};

// A directory with threads of its own, so that a device that stalls delays only its own jobs.
class Drive {
 public:
  virtual ~Drive() = default;
  // As Runtime::offload(), on the drive's threads. Only for the first reactor. The drive must not be
  // destroyed meanwhile.
  virtual void run(std::function<void()> job) = 0;

  // The other two are for these jobs.

  // Opens the directory, which is never created, and locks it. Returns a number that is the same for
  // directories of one file system. At most one call may succeed. kNotFound; kFailedPrecondition:
  // the directory is in use.
  virtual Result<uint64_t> mount() = 0;
  // Paths are relative to the directory. REQUIRES: mount() has succeeded.
  virtual BlockingDisk& disk() = 0;
};

class Disk : public DiskCalls<File> {
 public:
  // The directory with this absolute path; "" is the data directory. Touches no device, and does not
  // yield. kExhausted: out of threads.
  virtual Result<std::shared_ptr<Drive>> drive(std::string_view /*path*/) {
    return Status(Code::kUnsupported, "this machine has no drives");
  }
  virtual BlockingDisk& blocking() = 0;
  // Where the data directory is, for people: messages and admin answers.
  virtual std::string root() const = 0;
};

}  // namespace drumlin
