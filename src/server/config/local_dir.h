// The directory of a local node, which runs without a configuration file and generates its own.
// tools/run uses the same layout, so either can start from the other's keys and data.
// tools/cluster.py lists the files.
#pragma once

#include <optional>
#include <string>

#include "base/status.h"
#include "server/config/config_file.h"

namespace drumlin::server {

// The base settings of the local node in `given.data_dir`: its keys (new ones if the directory is
// missing or empty), and the settings that were fixed at its first start. `given` comes from flags
// and environment. Returns nothing if `given` has keys and the directory is not a local node's: it
// is then a plain data directory. Writes nothing. kInvalidArgument, with a remedy, if the directory
// has unrelated files.
Result<std::optional<Settings>> local_settings(const Settings& given);

// The base settings of client commands: the configuration that the local node has written. Nothing
// if there is no such node.
Result<std::optional<Settings>> local_client_settings(const Settings& given);

struct GeneratedSecrets {
  std::string access_key;
  std::string secret_key;
  std::string cluster_secret;
};
GeneratedSecrets generate_secrets();

// The text as one word of a shell command.
std::string shell_word(const std::string& text);

// The address at which a client on this machine reaches a listener.
std::string local_url(const Settings& settings, uint16_t port);

// Whether the directory has the keys of a local node.
bool is_local_node(const std::string& directory);

// The data directory inside a local node's directory.
std::string local_data_dir(const Settings& settings);

// Creates the directory, and writes the keys if they are new. kFailedPrecondition if another
// process wrote keys first.
Status make_local_keys(const Settings& settings);

// Writes the configuration for the admin commands, and a copy of the keys for AWS clients.
// REQUIRES: this process has locked the data directory.
Status write_local_config(const Settings& settings);

// The text printed once the node is ready: addresses, keys and example commands. `first`: the keys
// have not been shown before.
std::string local_welcome(const Settings& settings, bool first);

}  // namespace drumlin::server
