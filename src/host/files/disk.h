// The fiber face of the disk: the calls of files.h on a pool of threads.
#pragma once

#include "host/files/data_dir.h"
#include "host/files/drive.h"
#include "host/files/files.h"
#include "host/pool.h"
#include "runtime/disk.h"

namespace drumlin::host {

class PosixDisk final : public Disk {
 public:
  PosixDisk(DataDir dir, Reactor& reactor, Pool& pool)
      : dir_(std::move(dir)),
        blocking_(dir_.root.get(), kDescriptorPatience),
        reactor_(reactor),
        pool_(pool) {}
  // As Pool::stop(), for the threads of all drives.
  void stop_drives();

  Result<std::shared_ptr<Drive>> drive(std::string_view path) override;
  Result<std::unique_ptr<File>> open(std::string_view path, OpenMode mode) override;
  Status rename(std::string_view from, std::string_view to) override;
  Status remove(std::string_view path) override;
  Status create_dir(std::string_view path) override;
  Status sync_dir(std::string_view path) override;
  Result<std::vector<DirEntry>> list(std::string_view path) override;
  Result<DiskSpace> space() override;
  BlockingDisk& blocking() override { return blocking_; }
  std::string root() const override { return dir_.path; }

 private:
  // A node halts if it cannot create a file of its log or its store.
  static constexpr Duration kDescriptorPatience = std::chrono::seconds(10);

  DataDir dir_;
  BlockingPosixDisk blocking_;
  Reactor& reactor_;
  Pool& pool_;
  std::vector<std::weak_ptr<PosixDrive>> drives_;
};

}  // namespace drumlin::host
