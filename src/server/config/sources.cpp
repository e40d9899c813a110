#include "server/config/sources.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/text/text.h"
#include "host/host.h"
#include "host/operator.h"
#include "server/config/directories.h"
#include "server/config/drive_settings.h"
#include "server/config/local_dir.h"
#include "server/config/minio_start.h"
#include "server/config/own_id.h"
#include "server/config/running_node.h"
#include "server/config/setup_file.h"
#include "server/config/suggestions.h"

namespace drumlin::server {
namespace {

// `--set a.b=1 c.d=2 DIR` gives all three arguments to --set. Takes back those that are clearly
// directories.
Sources with_directories(Sources sources) {
  const auto given = static_cast<std::ptrdiff_t>(sources.directories.size());
  for (size_t i = sources.set.size(); i-- > 1;) {
    const std::string& word = sources.set[i];
    if (word.find('=') != std::string::npos) continue;
    if (!word.contains('/') && !has_pattern(word) && !host::is_directory(word)) continue;
    sources.directories.insert(sources.directories.begin() + given, word);
    sources.set.erase(sources.set.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return sources;
}

// Earlier releases took a pattern for the name of one directory.
bool names_several(const std::string& word) {
  return has_pattern(word) && !host::is_directory(word);
}

Status set_directories(const std::vector<std::string>& words, Settings& settings) {
  DRUMLIN_ASSIGN(std::vector<std::string> paths, expand_directories(words));
  if (paths.size() == 1) {
    settings.directories.clear();
    return apply_setting("node.data", paths.front(), settings);
  }
  for (std::string& path : paths)
    path = plain_path(path);
  settings.directories = std::move(paths);
  return {};
}

Status set_data(const std::string& word, Settings& settings) {
  if (names_several(word)) return set_directories({word}, settings);
  settings.directories.clear();
  return apply_setting("node.data", word, settings);
}

Status apply_flags(const Sources& sources, Settings& settings) {
  if (!sources.data.empty()) DRUMLIN_TRY(set_data(sources.data, settings));
  DRUMLIN_TRY(apply_directories(sources, settings));
  if (sources.listen.starts_with(':') && !sources.listen.starts_with("::")) {
    return bad_input(
        "--listen wants an address alone, as 0.0.0.0 for all of this machine; for the port there "
        "is --port N");
  }
  if (Endpoint::parse(sources.listen).ok()) {
    return bad_input("--listen wants an address without a port, not " + sources.listen +
                     "; for the port there is --port N");
  }
  if (!sources.listen.empty()) DRUMLIN_TRY(apply_setting("node.listen", sources.listen, settings));
  if (sources.port != 0) {
    if (sources.port > 65533) return bad_input("--port is too large");
    settings.config.s3_port = sources.port;
    settings.config.api_port = static_cast<uint16_t>(sources.port + 1);
    settings.config.peer_port = static_cast<uint16_t>(sources.port + 2);
    settings.given.insert({"ports.s3", "ports.api", "ports.peer"});
  }
  if (!sources.join.empty()) settings.config.join = sources.join;
  if (!sources.token.empty()) settings.config.join_token = sources.token;
  for (const std::string& item : sources.set) {
    const size_t equals = item.find('=');
    if (equals == std::string::npos)
      return bad_input("--set wants NAME=VALUE, not \"" + item + "\"");
    DRUMLIN_TRY(apply_setting(item.substr(0, equals), item.substr(equals + 1), settings));
  }
  if (settings.directories.empty() && names_several(settings.data_dir))
    settings.directories = {std::exchange(settings.data_dir, Settings().data_dir)};
  if (!settings.directories.empty())
    DRUMLIN_TRY(set_directories(std::vector(settings.directories), settings));
  if (sources.beside_minio) settings.beside_minio = true;
  settings.config_file = sources.config_file;
  settings.ca_file = sources.ca_file;
  settings.quiet = sources.quiet;
  return {};
}

// Environment, then flags.
Status apply_given(const Sources& sources, Settings& settings, std::vector<std::string>& unknown) {
  DRUMLIN_TRY(apply_environment(host::environment(), settings, unknown));
  return apply_flags(sources, settings);
}

// File, environment and flags.
Status read_own_sources(const Sources& sources, Settings& settings) {
  if (!sources.config_file.empty()) {
    const auto text = host::read_file(sources.config_file);
    if (!text.ok()) return text.status().with_context("--config");
    DRUMLIN_TRY(apply_toml(text_of(*text), sources.config_file, settings));
  }
  std::vector<std::string> unknown;
  DRUMLIN_TRY(apply_given(sources, settings, unknown));
  for (const std::string& variable : unknown) {
    std::fprintf(stderr, "drumlin: warning: the environment variable %s is no setting, ignored%s\n",
                 variable.c_str(), did_you_mean(nearest_variable(variable)).c_str());
  }
  return {};
}

// If the directory is a local node's, loads its settings and reapplies environment and flags.
Status find_local(const Sources& sources, Role role, Settings& settings) {
  DRUMLIN_ASSIGN(const std::optional<Settings> local,
                 role == Role::kNode ? local_settings(settings) : local_client_settings(settings));
  if (!local) return {};
  settings = *local;
  std::vector<std::string> already_reported;
  DRUMLIN_TRY(apply_given(sources, settings, already_reported));
  settings.local_keys_given = settings.config.access_key != local->config.access_key ||
                              settings.config.secret_key != local->config.secret_key;
  if (role == Role::kNode) settings.data_dir = local_data_dir(settings);
  return {};
}

Status read_setup(const Sources& sources, Settings& settings) {
  if (settings.has_setup_section) DRUMLIN_TRY(read_setup_file(sources.config_file, settings.setup));
  if (settings.setup_file.empty()) return {};
  return read_setup_file(settings.setup_file, settings.setup).with_context("setup.file");
}

// One file may serve the founders, which it lists, and the nodes that join them.
bool is_founder(const Settings& settings) {
  const node::Config& config = settings.config;
  if (settings.id_from == Settings::IdFrom::kNumber)
    return std::ranges::count(config.members, config.id, &node::Member::id) > 0;
  return id_by_host_name(config.members, host::host_name()).ok();
}

Status find_id(Role role, Settings& settings) {
  node::Config& config = settings.config;
  if (!config.join.empty() && !is_founder(settings)) {
    config.joins = true;
    if (settings.id_from != Settings::IdFrom::kNumber) config.id = NodeId();
    return {};
  }
  // A node does not connect to itself. So node 1, whose id is the default, may call itself
  // "localhost" in a file that has addresses for the others.
  const bool by_name =
      std::any_of(config.members.begin(), config.members.end(), [&](const node::Member& m) {
        return m.id != config.id && host_kind(m.peer.host) == HostKind::kName;
      });
  if (settings.id_from == Settings::IdFrom::kNumber) return {};
  if (settings.id_from == Settings::IdFrom::kUnset && !by_name) return {};
  if (role == Role::kClient) {
    // A client connects to node.listen and may run on any machine, so any id will do.
    if (!config.members.empty()) config.id = config.members.front().id;
    return {};
  }
  DRUMLIN_ASSIGN(config.id, id_by_host_name(config.members, host::host_name()));
  return {};
}

// The paths of drives are not resolved, because that would wait for a drive that hangs. The node
// notices a link to the data directory: it is not empty.
Status check_drives_apart(const Settings& settings) {
  const std::string data = std::string(trim(host::absolute_path(settings.data_dir), "/")) + "/";
  for (const std::string& drive : settings.config.drives) {
    const std::string path = drive.substr(1) + "/";
    if (!path.starts_with(data) && !data.starts_with(path)) continue;
    return bad_input("storage.drives: " + drive + " overlaps with the data directory " +
                     settings.data_dir + ": give each a directory of its own");
  }
  return {};
}

Status explain_missing_keys(const Settings& settings, const RunningNode& running) {
  if (!running.settings.empty()) {
    return bad_input("the node on " + settings.data_dir +
                     " does not keep its keys there: give auth.access_key and auth.secret_key, "
                     "with --config FILE or in the environment");
  }
  return bad_input(
      "auth.access_key and auth.secret_key must be set, with --config FILE or in the environment; "
      "or run this where `drumlin server` has made a node, or name one of its directories with "
      "--data (there is none in " +
      settings.data_dir + "). The package's file is /etc/drumlin/drumlin.toml");
}

// The commands for a stopped node work on the drive that they are given.
Status finish_for_drives(Settings& settings) {
  DRUMLIN_TRY(check_settings_for_drives(settings));
  if (!settings.directories.empty()) return {};
  const std::string directory = settings.data_dir;
  DRUMLIN_ASSIGN(const DriveLabel label, read_drive_label(directory));
  DRUMLIN_ASSIGN(const Settings common, machine_settings(settings, label.machine));
  settings = node_settings(common, directory, label.node);
  return {};
}

}  // namespace

Status apply_directories(const Sources& sources, Settings& settings) {
  if (sources.directories.empty()) return {};
  const std::string& first = sources.directories.front();
  if (!sources.data.empty())
    return bad_input("give the data directory once: " + first + " or --data " + sources.data);
  for (const std::string& word : sources.directories) {
    // A mistyped subcommand must not become a new data directory.
    if (word.contains('/') || word == "." || word == ".." || has_pattern(word) ||
        host::is_directory(word)) {
      continue;
    }
    return bad_input("there is no directory " + word + " here; to make one: " +
                     (sources.directories.size() == 1 ? "drumlin server --data " : "name it ./") +
                     word);
  }
  if (sources.directories.size() == 1 && !first.contains("://")) return set_data(first, settings);
  return set_directories(sources.directories, settings);
}

Status read_unchecked_settings(const Sources& given, Settings& settings) {
  const Sources sources = with_directories(given);
  DRUMLIN_TRY(read_own_sources(sources, settings));
  DRUMLIN_ASSIGN(MinioStart minio, MinioStart::read(sources, Role::kNode));
  DRUMLIN_TRY(minio.apply_directory_and_keys(settings));
  // If a node cannot start there, the other sources are still worth showing.
  if (sources.config_file.empty() && settings.directories.empty() &&
      is_local_node(settings.data_dir))
    find_local(sources, Role::kNode, settings).ignore();
  DRUMLIN_TRY(minio.apply_settings(settings));
  if (!settings.local_dir.empty()) settings.data_dir = settings.local_dir;
  if (!settings.directories.empty()) {
    apply_defaults_for_drives(settings, settings.directories.size());
    settings.data_dir.clear();
  }
  if (!settings.config.members.empty()) find_id(Role::kNode, settings).ignore();
  return {};
}

Status read_settings(const Sources& given, Role role, Settings& settings) {
  const Sources sources = role == Role::kNode ? with_directories(given) : given;
  DRUMLIN_TRY(read_own_sources(sources, settings));
  // A configuration without node.data does not mean the node that runs in the working directory.
  const bool names_directory =
      sources.config_file.empty() || !sources.data.empty() || settings.given.contains("node.data");
  // Flags and files have the ports of the machine, but the node on one drive has its own.
  // A drive that is unmounted or empty has no label.
  const bool is_of_drives = settings.given.contains("node.directories");
  if (role == Role::kClient && !sources.data.empty() && settings.directories.empty() &&
      (is_of_drives || has_drive_label(sources.data))) {
    for (const char* name : {"node.listen", "ports.s3", "ports.api", "ports.peer"})
      settings.given.erase(name);
  }
  const RunningNode running =
      role == Role::kClient && names_directory && settings.directories.empty()
          ? find_running_node(settings)
          : RunningNode();
  DRUMLIN_ASSIGN(MinioStart minio, MinioStart::read(sources, role));
  DRUMLIN_TRY(minio.apply_directory_and_keys(settings));
  const bool on_drives = !settings.directories.empty() || has_drive_label(settings.data_dir);
  if (on_drives && role == Role::kClient) DRUMLIN_TRY(find_server_on_drives(settings));
  if (sources.config_file.empty() && !on_drives) DRUMLIN_TRY(find_local(sources, role, settings));
  for (const auto& [name, value] : running.settings)
    DRUMLIN_TRY(apply_setting(name, value, settings));
  // Whatever answers at the usual port is not the node that was asked for.
  if (running.absent && !sources.data.empty()) {
    settings.no_node = {Code::kUnavailable, "no node runs on " + sources.data +
                                                ": start it, or name another with --port"};
  }
  if (role == Role::kNode) DRUMLIN_TRY(read_setup(sources, settings));
  DRUMLIN_TRY(minio.apply_settings(settings));
  const bool no_keys = settings.config.access_key.empty() && settings.config.secret_key.empty();
  const bool keys_may_be_elsewhere = sources.config_file.empty() || !settings.config.join.empty();
  if (role == Role::kClient && no_keys && keys_may_be_elsewhere)
    return explain_missing_keys(settings, running);
  DRUMLIN_TRY(find_id(role, settings));
  constexpr uint32_t kMaxReactors = 64;
  if (settings.reactors > kMaxReactors) {
    return bad_input("node.reactors must be 1 to 64, or 0 for the number of cores, not " +
                     std::to_string(settings.reactors));
  }
  if (on_drives && role == Role::kNode) return finish_for_drives(settings);
  settings.config.kv_path = settings.data_dir + "/kv";
  DRUMLIN_TRY(settings.config.validate());
  return role == Role::kNode ? check_drives_apart(settings) : Status();
}

}  // namespace drumlin::server
