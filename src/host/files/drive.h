// PosixDrive: a directory with a pool of threads of its own (runtime/disk.h).
#pragma once

#include <optional>
#include <string>

#include "host/fd.h"
#include "host/files/files.h"
#include "host/pool.h"
#include "runtime/disk.h"

namespace drumlin::host {

class PosixDrive final : public Drive {
 public:
  // `locks`: false for the data directory, which this process has locked already.
  PosixDrive(Reactor& reactor, std::string path, bool locks);

  Pool& pool() { return pool_; }
  void run(std::function<void()> job) override { pool_.run(std::move(job)); }
  Result<uint64_t> mount() override;
  BlockingDisk& disk() override;

 private:
  const std::string path_;
  const bool locks_;
  Fd root_;
  std::optional<BlockingPosixDisk> disk_;
  Pool pool_;  // last, so that its threads end first
};

}  // namespace drumlin::host
