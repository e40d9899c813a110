#include "sim/check/log_reuse_checker.h"

#include <fmt/format.h>

#include <optional>
#include <string>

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

}  // namespace

void check_log_reuse(const Plan& plan, Cluster& cluster) {
  if (plan.write_once_bytes == 0) return;
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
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
