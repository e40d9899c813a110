#include "server/config/drive_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "host/processes/subprocess.h"
#include "minio/start.h"
#include "server/config/directories.h"
#include "server/config/local_dir.h"
#include "server/config/running_node.h"

namespace drumlin::server {
namespace {

// With the usual tick, disks whose syncs take 250 ms never finish an election.
constexpr Duration kTickForDrives = 250ms;
constexpr Duration kLabelTimeout = 2s;

bool has_given_keys(const Settings& given) {
  return !given.config.access_key.empty() || !given.config.secret_key.empty();
}

// Each node has two ports of its own, from ports.peer upwards.
Result<std::vector<node::Member>> members_on_loopback(const node::Config& config, size_t drives) {
  std::vector<uint16_t> ports;
  for (uint32_t port = config.peer_port; ports.size() < 2 * drives; ++port) {
    if (port == 0 || port > UINT16_MAX) {
      return bad_input(fmt::format("{} drives need {} ports from ports.peer on: choose a lower one",
                                   drives, 2 * drives));
    }
    if (port != config.s3_port && port != config.api_port)
      ports.push_back(static_cast<uint16_t>(port));
  }
  std::vector<node::Member> out;
  out.reserve(drives);
  for (size_t i = 0; i < drives; ++i) {
    out.push_back({NodeId(i + 1),
                   {"127.0.0.1", ports[2 * i]},
                   {config.listen, config.s3_port},
                   {config.listen, ports[(2 * i) + 1]}});
  }
  return out;
}

Status take_record(const MachineRecord& record, Settings& settings) {
  node::Config& config = settings.config;
  if (!has_given_keys(settings)) {
    if (record.access_key.empty()) {
      return bad_input(
          "these drives were last started with keys of their own: give them again, in a file "
          "(--config), as DRUMLIN_AUTH_ACCESS_KEY and DRUMLIN_AUTH_SECRET_KEY, or as "
          "MINIO_ROOT_USER and MINIO_ROOT_PASSWORD");
    }
    config.access_key = record.access_key;
    config.secret_key = record.secret_key;
  }
  if (config.cluster_secret.empty()) config.cluster_secret = record.cluster_secret;
  if (!settings.given.contains("cluster.name")) config.cluster_name = record.cluster_name;
  if (!settings.given.contains("cluster.shards")) config.shards = record.shards;
  if (!settings.given.contains("storage.kv")) config.kv_engine = record.kv_engine;
  for (const minio::Assignment& each : minio::lasting_defaults()) {
    if (record.as_minio && !settings.given.contains(each.setting))
      DRUMLIN_TRY(apply_setting(each.setting, each.value, settings));
  }
  return {};
}

Status take_stored_keys(const std::string& directory, Settings& settings) {
  if (has_given_keys(settings)) return {};
  DRUMLIN_ASSIGN(const DriveLabel label, read_drive_label(directory));
  settings.config.access_key = label.machine.access_key;
  settings.config.secret_key = label.machine.secret_key;
  return {};
}

}  // namespace

Status check_settings_for_drives(const Settings& given) {
  const node::Config& config = given.config;
  const std::pair<const char*, bool> refused[] = {
      {"node.id", given.id_from != Settings::IdFrom::kUnset},
      {"node.host", !config.host.empty()},
      {"node.advertise", !config.advertise.empty()},
      {"cluster.nodes", !config.members.empty()},
      {"cluster.join", !config.join.empty()},
      {"cluster.token", !config.join_token.empty()},
      {"storage.drives", !config.drives.empty()}};
  for (const auto& [name, is_set] : refused) {
    if (!is_set) continue;
    return bad_input(fmt::format(
        "{} does not go with several directories, which are a cluster of their own: remove it, or "
        "give one directory. See docs/DRIVES.md",
        name));
  }
  if (config.kv_engine == "memory")
    return bad_input("storage.kv = \"memory\" needs no drives: give one directory");
  for (const std::string& path : given.directories) {
    const auto overlaps = [&](const std::string& other) {
      return other == path || other.starts_with(drive_home(path));
    };
    if (std::ranges::count_if(given.directories, overlaps) > 1)
      return bad_input(path + " is named twice: give each drive once");
  }
  return {};
}

MachineRecord new_machine_record(const Settings& given) {
  const GeneratedSecrets drawn = generate_secrets();
  const bool generates = !has_given_keys(given);
  return with_given_secrets({.id = generate_secrets().cluster_secret.substr(0, 32),
                             .places = std::vector<MachineRecord::Place>(given.directories.size()),
                             .cluster_name = given.config.cluster_name,
                             .shards = given.config.shards,
                             .kv_engine = given.config.kv_engine,
                             .cluster_secret = drawn.cluster_secret,
                             .access_key = generates ? drawn.access_key : "",
                             .secret_key = generates ? drawn.secret_key : "",
                             .as_minio = given.marks_as_minio},
                            given);
}

MachineRecord with_given_secrets(MachineRecord record, const Settings& given) {
  const node::Config& config = given.config;
  if (!config.cluster_secret.empty()) record.cluster_secret = config.cluster_secret;
  if (has_given_keys(given) &&
      (config.access_key != record.access_key || config.secret_key != record.secret_key)) {
    record.access_key.clear();
    record.secret_key.clear();
  }
  return record;
}

void apply_defaults_for_drives(Settings& settings, size_t drives) {
  node::Config& config = settings.config;
  if (!settings.given.contains("node.host_nodes"))
    config.host_nodes = static_cast<uint32_t>(drives);
  if (!settings.given.contains("timers.tick_ms")) config.timers.tick = kTickForDrives;
  // Only root can read what crosses loopback, and peers still prove that they know the secret.
  if (!settings.given.contains("cluster.tls")) config.peer_tls = false;
}

Result<Settings> machine_settings(const Settings& given, const MachineRecord& record) {
  Settings out = given;
  DRUMLIN_TRY(take_record(record, out));
  node::Config& config = out.config;
  if (config.s3_port == 0 || config.api_port == 0 || config.s3_port == config.api_port)
    return bad_input("ports.s3 and ports.api must differ, and neither may be 0");
  DRUMLIN_ASSIGN(config.members, members_on_loopback(config, record.places.size()));
  config.machine_api_port = config.api_port;
  config.shares_s3_port = true;
  apply_defaults_for_drives(out, config.members.size());
  out.marks_as_minio = false;
  out.directories.clear();
  config.id = NodeId(1);
  config.peer_port = config.members.front().peer.port;
  config.api_port = config.members.front().api.port;
  DRUMLIN_TRY(config.validate());
  if (!DriveLabel::decode(DriveLabel{with_given_secrets(record, given), config.id}.encode()).ok())
    return bad_input("cluster.name and cluster.secret must be text in UTF-8");
  return out;
}

Settings node_settings(Settings common, const std::string& directory, NodeId node) {
  node::Config& config = common.config;
  const node::Member& own = config.members.at(node.value() - 1);
  config.id = node;
  config.peer_port = own.peer.port;
  config.api_port = own.api.port;
  // Each node has a chain of entries of its own.
  if (config.audit_file.starts_with('/')) config.audit_file += "." + node.to_string();
  common.data_dir = drive_data_dir(directory);
  config.kv_path = common.data_dir + "/kv";
  return common;
}

Status find_server_on_drives(Settings& settings) {
  if (settings.directories.empty()) return take_stored_keys(settings.data_dir, settings);
  Status failure;
  for (const std::string& directory : settings.directories) {
    // A drive that hangs must not hold up the command.
    const auto has_label = [&] {
      return read_drive_label(directory).is(Code::kNotFound) ? "no" : "yes";
    };
    if (host::run_with_timeout(has_label, kLabelTimeout) != "yes") continue;
    failure = take_stored_keys(directory, settings);
    Settings of_drive = settings;
    of_drive.data_dir = directory;
    RunningNode running = find_running_node(of_drive);
    if (!failure.ok() || running.settings.empty()) continue;
    if (running.settings.contains("ports.api"))
      running.settings["ports.api"] = running.machine_api_port;
    for (const auto& [name, value] : running.settings)
      DRUMLIN_TRY(apply_setting(name, value, settings));
    return {};
  }
  return has_given_keys(settings) ? Status() : failure;
}

}  // namespace drumlin::server
