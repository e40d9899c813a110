#include "sim/faults/body_damage.h"

#include <algorithm>
#include <vector>

#include "sim/check/stored_bodies.h"

namespace drumlin::sim {
namespace {

std::vector<std::string> paths_of_bodies(const SimDisk& disk) {
  std::vector<std::string> out;
  for (const StoredFile& file : body_files_on(disk))
    out.push_back(file.path);
  const auto segments = disk.list("segments");
  if (!segments.ok()) return out;
  for (const DirEntry& entry : *segments) {
    const std::string path = "segments/" + entry.name;
    if (!entry.is_directory && !is_in_log(disk, path)) out.push_back(path);
  }
  return out;
}

size_t damage_on(SimDisk& disk, std::string_view bytes) {
  size_t places = 0;
  for (const std::string& path : paths_of_bodies(disk)) {
    const size_t at = disk.cache_read(path, 0, UINT32_MAX).find(bytes);
    if (at != std::string::npos && disk.flip_bit(path, at, 0)) ++places;
  }
  return places;
}

}  // namespace

bool is_in_log(const SimDisk& disk, const std::string& path) {
  const auto log = disk.list("wal");
  return log.ok() && std::ranges::any_of(*log, [&](const DirEntry& file) {
           return disk.same_file(path, "wal/" + file.name);
         });
}

size_t damage_bodies_with(Cluster& cluster, std::string_view bytes) {
  size_t total = 0;
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    Machine& machine = cluster.machine(node);
    size_t places = damage_on(machine.disk(), bytes);
    for (const DevicePtr& device : machine.drives().working())
      places += damage_on(device->disk, bytes);
    if (places > 0) cluster.damaged(node);
    total += places;
  }
  return total;
}

}  // namespace drumlin::sim
