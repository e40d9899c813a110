// Reads a command's settings from a file, the environment and flags. Later sources win.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/config/config_file.h"

namespace drumlin::server {

// The values of the flags; empty or 0 if not given.
struct Sources {
  std::string config_file = {};
  std::string data = {};
  std::vector<std::string> directories = {};  // positional arguments, an alternative to --data
  std::string listen = {};
  uint16_t port = 0;
  std::vector<std::string> set = {};  // NAME=VALUE
  std::string ca_file = {};
  std::string join = {};
  std::string token = {};
  bool quiet = false;
  bool beside_minio = false;
  std::map<std::string, std::string> minio_flags = {};
};

// Whether the settings are for running a node, or for a command that connects to one.
enum class Role { kNode, kClient };

// Accepts one data directory, or several, as positional arguments.
Status apply_directories(const Sources& sources, Settings& settings);

// Reads and validates the settings. Without a file and keys, uses those of a local node
// (local_dir.h). A client also asks the node that runs on the data directory (running_node.h).
// Warnings go to standard error. With several directories, a node's settings are not complete yet:
// see drive_settings.h.
Status read_settings(const Sources& sources, Role role, Settings& settings);
// A node's settings for display: they need not be complete, nor agree with each other.
Status read_unchecked_settings(const Sources& sources, Settings& settings);

}  // namespace drumlin::server
