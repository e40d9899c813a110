// From a TOML file, DRUMLIN_* environment variables and flags to a node::Config. Later sources win.
// An unknown key of the file is an error: a misspelt setting must not be a silent default.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "node/config/config.h"
#include "setup/declaration.h"

namespace drumlin::node {
struct Setting;
}

namespace drumlin::server {

// What the daemon needs besides the node's own configuration.
struct Settings {
  node::Config config;
  std::string data_dir = "drumlin-data";
  // Instead of data_dir: a node runs on each (drive_settings.h). Once they are read, they are
  // absolute, and without patterns.
  std::vector<std::string> directories;
  bool beside_minio = false;
  std::string config_file;        // the path given with --config, if any
  uint32_t reactors = 0;          // of the daemon; 0: by the number of cores
  std::string ca_file;            // of the admin commands: whom to believe, see cli/data/remotes.h
  std::string local_dir;          // of a node without a configuration, see local_dir.h; else empty
  bool local_is_new = false;      // its keys were made for this start
  bool local_keys_given = false;  // flags or environment have other keys for it
  bool quiet = false;             // a local node prints no welcome
  bool marks_as_minio = false;    // see minio_start.h
  Status no_node;                 // of a client: why there is no node to connect to
  std::string setup_file;
  bool has_setup_section = false;            // in the configuration file
  setup::Declaration setup;                  // of a node: what it applies before it reports ready
  std::set<std::string, std::less<>> given;  // the settings that some source has named
  // Where config.id comes from. kUnset: nothing was said, and it is 1 until somebody knows better.
  enum class IdFrom { kUnset, kNumber, kHostName } id_from = IdFrom::kUnset;
};

// kInvalidArgument: what somebody has typed or written is wrong, and the message says what and where.
Status bad_input(std::string message);

// Reads the file's text into `settings`. kInvalidArgument names file, line and key.
Status apply_toml(std::string_view text, std::string_view file_name, Settings& settings);

// One setting by its dotted name ("ports.s3" = "9100"); flags and environment go through here.
// DRUMLIN_PORTS_S3 is "ports.s3". kInvalidArgument for an unknown name or a bad value.
Status apply_setting(std::string_view name, std::string_view value, Settings& settings);

// No setting: `drumlin kv lock` sets it for its command, which may run `drumlin` again.
inline constexpr std::string_view kLockTokenVariable = "DRUMLIN_LOCK_TOKEN";

// HTTPS_PROXY, NO_PROXY and all DRUMLIN_* variables of `environment`. Those that are no setting
// are left alone and named in `unknown`, for a warning: the prefix is not ours alone (Kubernetes
// sets DRUMLIN_PORT and DRUMLIN_SERVICE_HOST beside a service called drumlin). kInvalidArgument for
// a setting with a bad value.
Status apply_environment(const std::map<std::string, std::string>& environment, Settings& settings,
                         std::vector<std::string>& unknown);

// The variable that somebody may have meant with one that is no setting; empty if none is near.
std::string nearest_variable(std::string_view variable);

// The rows of node/config/setting_table.h and those of the daemon. Their fields point into `settings`.
std::vector<node::Setting> all_settings(Settings& settings);
// The current value of a row's field as TOML, even if it is secret.
std::string toml_value(const node::Setting& setting);

// The dotted names of all settings but cluster.nodes, which only a file can have.
std::vector<std::string> setting_names();

// Every setting's dotted name with its current value as TOML, for --settings. A secret that is set
// has the value "...".
std::map<std::string, std::string> describe(const Settings& settings);

// A file that gives the same settings, secrets included: those that are not the defaults. Without cluster.nodes.
std::string to_toml(const Settings& settings);

}  // namespace drumlin::server
