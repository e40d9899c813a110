// What is on a drive. Only a process of its own, the drive's watcher, looks at it and writes its
// label. So a drive that hangs never stops the launcher.
#pragma once

#include <cstdint>
#include <string>

#include "host/processes/subprocess.h"
#include "server/config/drive_label.h"

namespace drumlin::server {

struct DriveProbe {
  std::string error = {};          // the directory or its label cannot be read
  std::string missing_mount = {};  // as host::missing_mount()
  bool exists = false;
  bool is_writable = false;
  bool is_mount_point = false;
  uint64_t file_system = 0;
  uint64_t parent_file_system = 0;
  uint64_t inode = 0;
  bool has_label = false;
  std::string label = {};    // its text
  uint64_t store_inode = 0;  // of the data directory, if that has a superblock; otherwise 0
  bool has_minio_data = false;
  bool has_single_node = false;  // the directory itself is a node's
  std::string write_error = {};  // of the last attempt to write the label

  [[nodiscard]] bool has_store() const { return store_inode != 0; }
  // REQUIRES: `label` cannot be decoded.
  [[nodiscard]] std::string why_no_label() const;
  void fields(auto& a) {
    a(error, missing_mount, exists, is_writable, is_mount_point, file_system, parent_file_system,
      inode, has_label, label, store_inode, has_minio_data, has_single_node, write_error);
  }
};

// Asks the watcher to write a label, if the drive is still the one that the launcher has seen.
struct LabelOrder {
  std::string label;
  DriveProbe seen;
  void fields(auto& a) { a(label, seen); }
};

// Both block.
DriveProbe probe_drive(const std::string& directory);
Status write_label(const std::string& directory, const LabelOrder& order);

// The watcher: sends a DriveProbe every second, and after each LabelOrder that it receives.
[[noreturn]] void watch_drive(const std::string& directory, const host::MessagePipe& launcher);

}  // namespace drumlin::server
