// What the watchers of a machine with the drives /d1 to /d4 would see.
#pragma once

#include "server/launcher/drive_probe.h"

namespace drumlin::server::test {

inline MachineRecord record_of_four(std::string id = "ours") {
  MachineRecord out;
  out.id = std::move(id);
  out.access_key = "key";
  out.secret_key = "secret";
  for (const char* path : {"/d1", "/d2", "/d3", "/d4"})
    out.places.push_back({path, true});
  return out;
}

inline DriveProbe empty_drive(uint64_t disk) {
  return {.exists = true, .is_writable = true, .is_mount_point = true, .file_system = disk};
}

inline DriveProbe labelled_drive(uint64_t node, const MachineRecord& record = record_of_four()) {
  DriveProbe out = empty_drive(node);
  out.has_label = true;
  out.label = DriveLabel{record, NodeId(node)}.encode();
  return out;
}

inline DriveProbe used_drive(uint64_t node, const MachineRecord& record = record_of_four()) {
  DriveProbe out = labelled_drive(node, record);
  out.store_inode = 7;
  return out;
}

}  // namespace drumlin::server::test
