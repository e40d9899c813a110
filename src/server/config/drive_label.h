// The label of one of a server's several drives: DIR/.drumlin/drive.json (docs/formats/drive.md).
// It says whose data DIR/.drumlin/data is, so paths and their order may change.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"

namespace drumlin::server {

// What all labels of a machine repeat, so that no drive is special.
struct MachineRecord {
  // Where a node's drive was last seen. It tells which node an empty drive stands for.
  struct Place {
    std::string path;  // as by json_safe()
    bool is_mount_point = false;
    bool operator==(const Place&) const = default;
  };
  std::string id;             // drawn at the first start
  std::vector<Place> places;  // of the nodes 1, 2, ...
  std::string cluster_name;
  uint32_t shards = 0;
  std::string kv_engine;
  std::string cluster_secret;
  // Root's keys, if the server has generated them. Keys that are given are never stored.
  std::string access_key;
  std::string secret_key;
  bool as_minio = false;  // as minio::kMarkerFile
  bool operator==(const MachineRecord&) const = default;
};

struct DriveLabel {
  MachineRecord machine;
  NodeId node;
  bool is_used = false;  // its node has been ready, so a drive without its data has lost it
  bool operator==(const DriveLabel&) const = default;

  [[nodiscard]] std::string encode() const;
  // kCorrupt; kUnsupported for that of a later release.
  static Result<DriveLabel> decode(std::string_view text);
};

// The directory that has all of Drumlin's files on a drive, and two paths in it.
std::string drive_home(const std::string& directory);
std::string drive_label_path(const std::string& directory);
std::string drive_data_dir(const std::string& directory);

// Both block. kNotFound: it has none.
Result<DriveLabel> read_drive_label(const std::string& directory);
bool has_drive_label(const std::string& directory);

}  // namespace drumlin::server
