#include "host/files/disk.h"

namespace drumlin::host {
namespace {

// Longer reads go to the pool at once: copying alone would hold up the reactor.
constexpr size_t kInlineReadBytes = 64 * 1024;

class PosixFile final : public File {
 public:
  PosixFile(std::unique_ptr<BlockingPosixFile> file, Pool& pool)
      : file_(std::move(file)), pool_(pool) {}
  Result<size_t> read_at(uint64_t offset, std::span<char> into) override {
    if (into.size() <= kInlineReadBytes && file_->read_cached(offset, into)) return into.size();
    return pool_.ask([&] { return file_->read_at(offset, into); });
  }
  bool read_cached(uint64_t offset, std::span<char> into) override {
    return file_->read_cached(offset, into);
  }
  Status write_at(uint64_t offset, std::string_view bytes) override {
    return pool_.ask([&] { return file_->write_at(offset, bytes); });
  }
  Status sync() override {
    return pool_.ask([&] { return file_->sync(); });
  }
  Status write_and_sync(uint64_t offset, std::string_view bytes) override {
    return pool_.ask([&]() -> Status {
      DRUMLIN_TRY(file_->write_at(offset, bytes));
      return file_->sync();
    });
  }
  Status write_made(uint64_t offset, const Maker& make, Then then) override {
    return pool_.ask([&]() -> Status {
      const std::vector<std::string_view> pieces = make();
      DRUMLIN_TRY(then == Then::kSyncUncached ? file_->write_pieces_direct(offset, pieces)
                                              : file_->write_pieces(offset, pieces));
      return then == Then::kNothing ? Status() : file_->sync();
    });
  }
  Status truncate(uint64_t size) override {
    return pool_.ask([&] { return file_->truncate(size); });
  }
  Status preallocate(uint64_t size) override {
    return pool_.ask([&] { return file_->preallocate(size); });
  }
  Result<uint64_t> size() override { return file_->size(); }  // in memory for an open file
  Result<FileIdentity> identity() override {
    return pool_.ask([&] { return file_->identity(); });
  }
  Status drop_cache() override {
    return pool_.ask([&] { return file_->drop_cache(); });
  }

 private:
  std::unique_ptr<BlockingPosixFile> file_;
  Pool& pool_;
};

}  // namespace

Result<std::shared_ptr<Drive>> PosixDisk::drive(std::string_view path) {
  auto made = std::make_shared<PosixDrive>(reactor_, path.empty() ? dir_.path : std::string(path),
                                           !path.empty());
  DRUMLIN_TRY(made->pool().start());
  std::erase_if(drives_, [](const auto& each) { return each.expired(); });
  drives_.push_back(made);
  return std::shared_ptr<Drive>(std::move(made));
}

void PosixDisk::stop_drives() {
  for (const auto& each : drives_) {
    if (const auto drive = each.lock()) drive->pool().stop();
  }
}

Result<std::unique_ptr<File>> PosixDisk::open(std::string_view path, OpenMode mode) {
  DRUMLIN_ASSIGN(auto file, pool_.ask([&] { return blocking_.open_posix(path, mode); }));
  return std::unique_ptr<File>(std::make_unique<PosixFile>(std::move(file), pool_));
}

Status PosixDisk::rename(std::string_view from, std::string_view to) {
  return pool_.ask([&] { return blocking_.rename(from, to); });
}

Status PosixDisk::remove(std::string_view path) {
  return pool_.ask([&] { return blocking_.remove(path); });
}

Status PosixDisk::create_dir(std::string_view path) {
  return pool_.ask([&] { return blocking_.create_dir(path); });
}

Status PosixDisk::sync_dir(std::string_view path) {
  return pool_.ask([&] { return blocking_.sync_dir(path); });
}

Result<std::vector<DirEntry>> PosixDisk::list(std::string_view path) {
  return pool_.ask([&] { return blocking_.list(path); });
}

Result<DiskSpace> PosixDisk::space() {
  return pool_.ask([&] { return blocking_.space(); });
}

}  // namespace drumlin::host
