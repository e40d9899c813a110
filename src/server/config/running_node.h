// Lets a command find the node that runs on a data directory, however that node got its addresses.
// The node leaves them in its lock file, as lines NAME=VALUE without secrets.
#pragma once

#include <map>
#include <string>

#include "server/config/config_file.h"

namespace drumlin::server {

// For host::Host::Options::note.
std::string note_for_clients(const Settings& settings);

struct RunningNode {
  bool absent = false;  // certainly none runs there, and the command was given no address
  // Its settings that the command was not given. None if they are unknown, or if the command was
  // given another address, and so means another node.
  std::map<std::string, std::string> settings = {};
  std::string machine_api_port = {};  // of a node on one of several drives
};
// Looks in `given.data_dir`, which may be a local node's (local_dir.h). Blocks.
RunningNode find_running_node(const Settings& given);

}  // namespace drumlin::server
