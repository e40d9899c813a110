// Detects a file system that should be mounted and is not.
#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

namespace drumlin::host {

// The mount point in /etc/fstab that contains or equals `path`, if nothing is mounted there now;
// otherwise empty. In that case `path` is an empty directory on another disk, or would be created
// there. Blocks.
std::string missing_mount(const std::string& path, const char* fstab = "/etc/fstab",
                          const char* mounts = "/proc/self/mounts");

struct DirectoryInfo {
  uint64_t file_system = 0;
  uint64_t inode = 0;
  uint64_t parent_file_system = 0;  // another one for a mount point
  bool is_writable = false;
};
// kNotFound. Blocks.
Result<DirectoryInfo> describe_directory(const std::string& path);

}  // namespace drumlin::host
