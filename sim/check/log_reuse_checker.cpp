#include "sim/check/log_reuse_checker.h"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "wal/format.h"

namespace drumlin::sim {
namespace {

std::optional<std::string> other_name_of(const SimDisk& disk, std::string_view file,
                                         const std::string& directory = "") {
  for (const DirEntry& entry : disk.list(directory).value()) {
    const std::string path = directory.empty() ? entry.name : directory + "/" + entry.name;
    if (entry.is_directory) {
      if (auto found = other_name_of(disk, file, path)) return found;
    } else if (path != file && disk.same_file(path, file)) {
      return path;
    }
  }
  return std::nullopt;
}

void check_lent_files_stay(Cluster& cluster, uint32_t node) {
  SimDisk& disk = cluster.machine(node).disk();
  // The boots in which files were lent, since the log has last tried to begin a file.
  const auto lent = std::make_shared<std::map<std::string, uint64_t>>();
  disk.add_call_observer([&cluster, &disk, node, lent](const IoCall& call) {
    const bool matters =
        call.kind == IoKind::kLink || call.kind == IoKind::kOpen || call.kind == IoKind::kWrite;
    if (!matters || !call.path.starts_with("wal/")) return;
    const std::string path(call.path);
    const uint64_t boot = cluster.machine(node).boots();
    if (call.kind == IoKind::kLink) (*lent)[path] = boot;
    // An attempt that finds the disk full allows the log to go on in its last file.
    if (call.kind == IoKind::kOpen &&
        (path.starts_with("wal/free-") || !disk.open(path, OpenMode::kRead).ok()))
      lent->clear();
    const auto found = lent->find(path);
    if (call.kind != IoKind::kWrite || found == lent->end() || found->second == boot) return;
    lent->erase(found);
    cluster.verdict().evaluated("reuse");
    // A file that damage has left without a batch cannot have a successor.
    const auto file = disk.open(path, OpenMode::kRead);
    if (!file.ok() || (*file)->file.size() <= wal::kFileHeaderBytes) return;
    if (const auto name = other_name_of(disk, path)) {
      cluster.verdict().safety(
          "reuse",
          fmt::format("node {} appends to {} after a start, which is also {}", node, path, *name));
    }
  });
}

}  // namespace

void check_log_reuse(const Plan& plan, Cluster& cluster) {
  if (plan.write_once_bytes == 0) return;
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    check_lent_files_stay(cluster, node);
    SimDisk& disk = cluster.machine(node).disk();
    disk.add_call_observer([&cluster, &disk, node](const IoCall& call) {
      if (call.kind != IoKind::kRename || !call.path.starts_with("wal/wal-")) return;
      cluster.verdict().evaluated("reuse");
      if (const auto name = other_name_of(disk, call.path)) {
        cluster.verdict().safety(
            "reuse", fmt::format("node {} reuses {}, which is also {}", node, call.path, *name));
      }
    });
  }
}

}  // namespace drumlin::sim
