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

std::set<std::pair<uint32_t, uint64_t>> bodies_without_intact_files(Cluster& cluster) {
  std::set<std::pair<uint32_t, uint64_t>> out;
  for (uint32_t shard = 0; shard < cluster.shards(); ++shard) {
    const auto bodies = ShardBodies::of(cluster, shard);
    if (!bodies) continue;
    for (const auto& [number, body] : bodies->live) {
      bool is_intact = body.coded() && has_enough_fragments(cluster, *bodies, body);
      for (uint32_t node = 1; node <= cluster.nodes() && !is_intact; ++node) {
        is_intact = read_intact(cluster.machine(node), {shard, number},
                                {body.size, body.chunk_bytes, body.crcs})
                        .has_value();
      }
      if (!is_intact) out.emplace(shard, number);
    }
  }
  return out;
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
