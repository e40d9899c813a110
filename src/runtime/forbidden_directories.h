// Finds the directories of a folder that have the wrong owner or mode, before a write meets them.
#pragma once

#include <string>
#include <vector>

#include "runtime/disk.h"

namespace drumlin {

// The paths of those directly in the folder; or its own, if it is forbidden itself. Blocks.
inline std::vector<std::string> forbidden_directories(BlockingDisk& disk,
                                                      const std::string& folder) {
  if (disk.is_forbidden(folder)) return {folder};
  std::vector<std::string> out;
  const auto entries = disk.list(folder);
  if (!entries.ok()) return out;
  for (const DirEntry& entry : *entries) {
    // The folder may be a mount point, which has directories of its file system.
    if (!entry.is_directory || entry.name == "lost+found" || entry.name.starts_with('.')) continue;
    const std::string path = folder + "/" + entry.name;
    if (disk.is_forbidden(path)) out.push_back(path);
  }
  return out;
}

}  // namespace drumlin
