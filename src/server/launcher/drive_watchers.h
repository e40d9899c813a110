// DriveWatchers: keeps a watcher process running for each drive (drive_probe.h). No call blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/launcher/drive_probe.h"

namespace drumlin::server {

class DriveWatchers {
 public:
  explicit DriveWatchers(const std::vector<std::string>& paths);

  // The latest probe of that drive, if one has arrived since the last call.
  std::optional<DriveProbe> poll(size_t drive, Duration elapsed);
  // A later probe shows the result.
  void write_label(size_t drive, const LabelOrder& order) const;

 private:
  struct Watcher {
    std::string path;
    std::optional<host::Subprocess> process = {};
    Duration silence{};
    std::string mounts = {};                    // when `process` started
    std::vector<host::Subprocess> killed = {};  // they end only when the kernel lets them
  };
  std::vector<Watcher> watchers_;
};

}  // namespace drumlin::server
