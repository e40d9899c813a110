#include "server/config/running_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "host/files/data_dir.h"
#include "host/operator.h"
#include "server/config/drive_label.h"
#include "server/config/local_dir.h"

namespace drumlin::server {
namespace {

constexpr std::array<std::string_view, 4> kAddressSettings = {"node.listen", "ports.s3",
                                                              "ports.api", "ports.peer"};

constexpr std::string_view kMachineApiPort = "machine.api";

// Links stay unresolved, because certificates are often renewed by changing one.
std::string from_anywhere(const std::string& path) {
  return path.empty() || path.starts_with('/') ? path : host::absolute_path(".") + "/" + path;
}

std::map<std::string, std::string> settings_for_clients(const node::Config& config) {
  return {{"node.listen", config.listen},
          {"ports.s3", std::to_string(config.s3_port)},
          {"ports.api", std::to_string(config.api_port)},
          {"ports.peer", std::to_string(config.peer_port)},
          {"node.region", config.region},
          {"tls.certificate", from_anywhere(config.tls_certificate)},
          {"tls.key", from_anywhere(config.tls_key)}};
}

}  // namespace

std::string note_for_clients(const Settings& settings) {
  auto noted = settings_for_clients(settings.config);
  // A node that joins learns its region later.
  if (!settings.given.contains("node.region")) noted.erase("node.region");
  if (settings.config.is_drive_of_machine())
    noted[std::string(kMachineApiPort)] = std::to_string(settings.config.machine_api_port);
  std::string out;
  for (const auto& [name, value] : noted)
    out += fmt::format("{}={}\n", name, value);
  return out;
}

RunningNode find_running_node(const Settings& given) {
  Settings local;
  local.local_dir = given.data_dir;
  const std::string inner =
      has_drive_label(given.data_dir) ? drive_data_dir(given.data_dir) : local_data_dir(local);
  const host::OwnerNote note =
      host::note_of_owner(host::is_directory(inner) ? inner : given.data_dir);
  const auto is_given = [&](std::string_view name) { return given.given.contains(name); };
  RunningNode out{!note.may_be_owned && std::ranges::none_of(kAddressSettings, is_given)};
  const auto own = settings_for_clients(given.config);
  for (const std::string_view line : split(note.text, '\n')) {
    const size_t equals = line.find('=');
    const std::string name(line.substr(0, equals));
    if (name == kMachineApiPort) out.machine_api_port = line.substr(equals + 1);
    if (equals == std::string_view::npos || !own.contains(name)) continue;
    const std::string value(line.substr(equals + 1));
    if (!is_given(name)) {
      out.settings[name] = value;
    } else if (own.at(name) != value && std::ranges::count(kAddressSettings, name) > 0) {
      // A node on all addresses is also reached at one of them, but that may be another machine's.
      const bool same = node::is_wildcard(value) &&
                        (node::is_wildcard(own.at(name)) || node::is_loopback(own.at(name)));
      if (!same) return {};
    }
  }
  return out;
}

}  // namespace drumlin::server
