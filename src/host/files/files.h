// The blocking face of the disk: system calls below one directory. Any thread may call.
#pragma once

#include <sys/statvfs.h>
#include <sys/uio.h>

#include <atomic>

#include "base/concurrency/guarded.h"
#include "base/time.h"
#include "host/fd.h"
#include "runtime/disk.h"

namespace drumlin::host {

class BlockingPosixFile final : public BlockingFile {
 public:
  // `path` is for messages.
  BlockingPosixFile(Fd fd, std::string path) : fd_(std::move(fd)), path_(std::move(path)) {}
  // Does not make a reactor wait for the deletion of the file: see closer.h.
  ~BlockingPosixFile() override;
  Result<size_t> read_at(uint64_t offset, std::span<char> into) override;
  Status write_at(uint64_t offset, std::string_view bytes) override;
  Status write_pieces(uint64_t offset, std::span<const std::string_view> pieces) override;
  Status write_direct(uint64_t offset, std::string_view bytes) override;
  // REQUIRES: `offset` is that of a page, or no other thread writes the file.
  Status write_pieces_direct(uint64_t offset, std::span<const std::string_view> pieces);
  Status sync() override;
  Status truncate(uint64_t size) override;
  Status preallocate(uint64_t size) override;
  Result<uint64_t> size() override;
  Result<FileIdentity> identity() override;
  Status drop_cache() override;
  void allow_read_ahead(bool allowed) override;

  bool read_cached(uint64_t offset, std::span<char> into) override;
  int descriptor() const { return fd_.get(); }

 private:
  Status error(std::string_view what, int error) const;
  Status write_all(uint64_t offset, std::span<iovec> parts);
  void begin_write_back(uint64_t offset, size_t bytes);

  Fd fd_;
  std::string path_;
  std::atomic<int> write_back_error_ = 0;  // for sync() to report
  Guarded<bool> reads_ahead_{true};
};

class BlockingPosixDisk final : public BlockingDisk {
 public:
  // `root` is a descriptor of the data directory. If the process or the machine has no descriptor
  // left, a call outside the reactors tries again for `patience`, and is then like a slow one.
  explicit BlockingPosixDisk(int root, Duration patience = {}) : root_(root), patience_(patience) {}
  Result<std::unique_ptr<BlockingFile>> open(std::string_view path, OpenMode mode) override;
  Status rename(std::string_view from, std::string_view to) override;
  Status link(std::string_view from, std::string_view to) override;
  Status remove(std::string_view path) override;
  Status create_dir(std::string_view path) override;
  Status sync_dir(std::string_view path) override;
  bool is_forbidden(std::string_view directory) override;
  // Without the LOCK file of the directory itself.
  Result<std::vector<DirEntry>> list(std::string_view path) override;
  Result<DiskSpace> space() override;

  Result<std::unique_ptr<BlockingPosixFile>> open_posix(std::string_view path, OpenMode mode);

 private:
  Result<Fd> open_at(std::string_view path, int flags);

  int root_;
  Duration patience_;
  std::atomic<bool> has_waited_in_vain_ = false;  // and has got no descriptor since
};

// What a file system has room for, by its own figures. One that keeps none is never full.
DiskSpace space_of(const struct statvfs& info);

}  // namespace drumlin::host
