#include "server/config/config_file.h"

#include <fmt/format.h>

#include <toml++/toml.h>
#include <algorithm>
#include <concepts>
#include <limits>
#include <sstream>

#include "base/text/text.h"
#include "node/config/setting_table.h"
#include "server/config/numbers.h"
#include "server/config/suggestions.h"
#include "server/config/toml_text.h"

namespace drumlin::server {
namespace {

using node::Setting;

template <typename T>
Status parse_number(std::string_view text, T& out, Unit unit) {
  DRUMLIN_ASSIGN(const uint64_t value, parse_amount(text, unit, std::numeric_limits<T>::max()));
  out = static_cast<T>(value);
  return {};
}

// A TOML string: what would end it or is no character of one is escaped.
std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const auto n = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (n < 0x20 || n == 0x7f) {
      out += fmt::format("\\u{:04X}", n);
    } else {
      out += c;
    }
  }
  return out + '"';
}

// Sets a field from text. A list has commas between its items.
struct FieldParser {
  std::string_view text;
  Unit unit;
  Settings& settings;

  template <std::unsigned_integral T>
  Status operator()(T* field) const {
    return parse_number(text, *field, unit);
  }
  Status operator()(std::string* field) const {
    *field = text;
    return {};
  }
  Status operator()(bool* field) const {
    if (text != "true" && text != "false") {
      return bad_input(fmt::format("\"{}\" is neither true nor false", text));
    }
    *field = text == "true";
    return {};
  }
  Status operator()(Duration* field) const {
    uint32_t ms = 0;
    DRUMLIN_TRY(parse_number(text, ms, Unit::kMilliseconds));
    *field = std::chrono::milliseconds(ms);
    return {};
  }
  Status operator()(NodeId* field) const {
    if (text == "hostname") {
      settings.id_from = Settings::IdFrom::kHostName;
      return {};
    }
    uint64_t id = 0;
    DRUMLIN_TRY(parse_number(text, id, unit));
    *field = NodeId(id);
    settings.id_from = Settings::IdFrom::kNumber;
    return {};
  }
  Status operator()(std::vector<std::string>* field) const {
    field->clear();
    for (const std::string_view item : split(text, ',')) {
      if (!trim(item).empty()) field->emplace_back(trim(item));
    }
    return {};
  }
  Status operator()(std::vector<node::Member>* /*field*/) const {
    return bad_input("only a file can set that (--config)");
  }
};

// Formats a field as a TOML value.
struct FieldPrinter {
  template <std::unsigned_integral T>
  std::string operator()(T* field) const {
    return std::to_string(*field);
  }
  std::string operator()(std::string* field) const { return in_quotes(std::string_view(*field)); }
  std::string operator()(bool* field) const { return *field ? "true" : "false"; }
  std::string operator()(Duration* field) const { return std::to_string(to_ms(*field)); }
  std::string operator()(NodeId* field) const { return field->to_string(); }
  std::string operator()(std::vector<std::string>* field) const {
    std::string out;
    for (const std::string_view item : *field)
      out += (out.empty() ? "" : ", ") + in_quotes(item);
    return "[" + out + "]";
  }
  std::string operator()(std::vector<node::Member>* field) const {
    std::string out;
    for (const node::Member& member : *field) {
      out += fmt::format("{}{{id = {}", out.empty() ? "" : ", ", member.id.value());
      for (const auto& [name, address] :
           {std::pair("peer", member.peer), std::pair("s3", member.s3),
            std::pair("api", member.api)}) {
        if (!address.host.empty())
          out += fmt::format(", {} = {}", name, in_quotes(std::string_view(address.to_string())));
      }
      out += "}";
    }
    return out.empty() ? "none" : "[" + out + "]";
  }
};

Status set_field(const Setting& setting, std::string_view text, Settings& settings) {
  return setting.field.visit(FieldParser{text, unit_of(setting.name), settings});
}

// All rows but cluster.nodes, which only a file can set.
std::vector<Setting> text_settings(Settings& settings) {
  std::vector<Setting> rows = all_settings(settings);
  std::erase_if(rows, [](const Setting& row) { return row.name == "cluster.nodes"; });
  return rows;
}

Result<Endpoint> endpoint_field(const toml::table& table, std::string_view key, bool required) {
  const auto value = table[key].value<std::string>();
  if (!value) {
    if (required)
      return Status(bad_input(fmt::format("cluster.nodes: every node needs \"{}\"", key)));
    return Endpoint{};
  }
  return Endpoint::parse(*value);
}

Status apply_nodes(const toml::array& nodes, Settings& settings) {
  settings.config.members.clear();
  for (const toml::node& item : nodes) {
    const toml::table* table = item.as_table();
    if (table == nullptr) return bad_input("cluster.nodes: must be a list of tables");
    for (const auto& [key, unused] : *table) {
      if (key != "id" && key != "peer" && key != "s3" && key != "api") {
        return bad_input(
            fmt::format("cluster.nodes: unknown key \"{}\"{}", key.str(),
                        did_you_mean(nearest(key.str(), {"id", "peer", "s3", "api"}))));
      }
    }
    node::Member member;
    const auto id = (*table)["id"].value<int64_t>();
    if (!id || *id < 1) return bad_input("cluster.nodes: every node needs an id of 1 or more");
    member.id = NodeId(static_cast<uint64_t>(*id));
    DRUMLIN_ASSIGN(member.peer, endpoint_field(*table, "peer", true));
    DRUMLIN_ASSIGN(member.s3, endpoint_field(*table, "s3", false));
    DRUMLIN_ASSIGN(member.api, endpoint_field(*table, "api", false));
    settings.config.members.push_back(std::move(member));
  }
  return {};
}

std::string value_text(const toml::node& value) {
  if (const auto* s = value.as_string()) return s->get();
  std::ostringstream out;
  if (const auto* i = value.as_integer()) out << i->get();
  if (const auto* b = value.as_boolean()) out << (b->get() ? "true" : "false");
  if (const auto* f = value.as_floating_point()) out << f->get();
  return out.str();
}

bool is_list(std::string_view name) {
  Settings any;
  const std::vector<Setting> all = text_settings(any);
  return std::any_of(all.begin(), all.end(), [&](const Setting& each) {
    return each.name == name && each.field.get_if<std::vector<std::string>*>() != nullptr;
  });
}

Status apply_list(const std::string& name, const toml::array& items, Settings& settings) {
  std::string joined;
  for (const toml::node& item : items) {
    const auto text = item.value<std::string>();
    if (!text || text->find(',') != std::string::npos) {
      return bad_input(fmt::format("{}: must be a list of texts without commas", name));
    }
    joined += *text + ",";
  }
  return apply_setting(name, joined, settings);
}

Status apply_entry(const std::string& name, const toml::node& value, Settings& settings) {
  if (name == "cluster.nodes") {
    if (const toml::array* nodes = value.as_array()) return apply_nodes(*nodes, settings);
    return bad_input("cluster.nodes: must be a list of tables");
  }
  if (const toml::array* items = value.as_array(); items != nullptr && is_list(name)) {
    return apply_list(name, *items, settings);
  }
  if (value.is_table()) return bad_input(fmt::format("unknown section \"{}\"", name));
  if (value.is_array() || value.is_date() || value.is_time() || value.is_date_time()) {
    return bad_input(fmt::format("{}: must be one text or number", name));
  }
  return apply_setting(name, value_text(value), settings);
}

std::vector<std::string> sections() {
  std::vector<std::string> out;
  for (const std::string& name : setting_names()) {
    std::string section = name.substr(0, name.find('.'));
    if (out.empty() || out.back() != section) out.push_back(std::move(section));
  }
  return out;
}

constexpr std::string_view kPrefix = "DRUMLIN_";

// DRUMLIN_PORTS_S3 for "ports.s3".
std::string variable_of(std::string_view setting) {
  std::string out(kPrefix);
  for (const char c : setting)
    out += c == '.' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
  return out;
}

}  // namespace

Status bad_input(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

std::vector<Setting> all_settings(Settings& settings) {
  std::vector<Setting> rows = node::settings_of(settings.config);
  // The daemon's own settings follow node.id.
  rows.insert(rows.begin() + 1,
              {{"node.data", &settings.data_dir,
                "Data directory. The node creates it if necessary, and locks it while running."},
               {"node.directories", &settings.directories,
                "Instead of `node.data`: 3 to 16 directories on [drives of one "
                "machine](DRIVES.md), such as `[\"/mnt/d{1...4}\"]`."},
               {"node.beside_minio", &settings.beside_minio,
                "Allows the first start on `node.directories` that [hold MinIO's "
                "data](MOVING.md#on-the-same-drives)."},
               {"node.reactors", &settings.reactors,
                "[Threads that serve clients](CONFIGURING.md#several-cores), 1 to 64. 0: one per "
                "available core, up to 8."}});
  rows.push_back({"setup.file", &settings.setup_file,
                  "File with a [declared set-up](SETUP.md), which the node applies before it "
                  "reports ready."});
  return rows;
}

std::string toml_value(const Setting& setting) {
  return setting.field.visit(FieldPrinter());
}

std::vector<std::string> setting_names() {
  Settings any;
  std::vector<std::string> out;
  for (const Setting& setting : text_settings(any))
    out.emplace_back(setting.name);
  return out;
}

Status apply_toml(std::string_view text_, std::string_view file_name, Settings& settings) {
  DRUMLIN_ASSIGN(const toml::table root, parse_toml(text_, file_name));
  for (const auto& [section, content] : root) {
    const toml::table* table = content.as_table();
    const auto line = content.source().begin.line;
    if (table == nullptr) {
      return bad_input(
          fmt::format("{}:{}: \"{}\" belongs into a [section]", file_name, line, section.str()));
    }
    const std::vector<std::string> known = sections();
    if (std::find(known.begin(), known.end(), section.str()) == known.end()) {
      return bad_input(fmt::format("{}:{}: unknown section \"{}\"{}", file_name, line,
                                   section.str(), did_you_mean(nearest(section.str(), known))));
    }
    for (const auto& [key, value] : *table) {
      const std::string name = fmt::format("{}.{}", section.str(), key.str());
      // Only a node reads the declaration, which may name secret files.
      if (section.str() == "setup" && name != "setup.file") {
        settings.has_setup_section = true;
        continue;
      }
      const Status applied = apply_entry(name, value, settings);
      if (!applied.ok()) {
        return bad_input(
            fmt::format("{}:{}: {}", file_name, value.source().begin.line, applied.message()));
      }
    }
  }
  return {};
}

Status apply_setting(std::string_view name, std::string_view value, Settings& settings) {
  for (const Setting& setting : all_settings(settings)) {
    if (setting.name != name) continue;
    settings.given.emplace(name);
    const Status set = set_field(setting, value, settings);
    return set.ok() ? set : bad_input(fmt::format("{}: {}", name, set.message()));
  }
  return bad_input(
      fmt::format("unknown setting \"{}\"{}", name, did_you_mean(nearest(name, setting_names()))));
}

Status apply_environment(const std::map<std::string, std::string>& environment, Settings& settings,
                         std::vector<std::string>& unknown) {
  for (const auto& [variable, value] : environment) {
    if (variable.ends_with("_PROXY") || variable.ends_with("_proxy") ||
        variable.starts_with("AWS_"))
      settings.config.client_variables[variable] = value;
    if (!variable.starts_with(kPrefix) || variable == kLockTokenVariable) continue;
    bool known = false;
    for (const Setting& setting : text_settings(settings)) {
      if (variable_of(setting.name) != variable) continue;
      known = true;
      settings.given.emplace(setting.name);
      const Status set = set_field(setting, value, settings);
      if (!set.ok()) return bad_input(fmt::format("{}: {}", variable, set.message()));
    }
    if (!known) unknown.push_back(variable);
  }
  return {};
}

std::string nearest_variable(std::string_view variable) {
  std::vector<std::string> names;
  for (const std::string& setting : setting_names())
    names.push_back(variable_of(setting).substr(kPrefix.size()));
  // Without the prefix, which would make all of them alike.
  const std::string found = nearest(variable.substr(kPrefix.size()), names);
  return found.empty() ? found : std::string(kPrefix) + found;
}

std::map<std::string, std::string> describe(const Settings& settings) {
  Settings copy = settings;
  std::map<std::string, std::string> out;
  for (const Setting& setting : all_settings(copy)) {
    const std::string value = toml_value(setting);
    const bool hidden = setting.secret && value != "\"\"" && value != "[]";
    out[std::string(setting.name)] = hidden ? "\"...\"" : value;
  }
  if (settings.config.members.empty()) out.erase("cluster.nodes");
  if (settings.id_from == Settings::IdFrom::kHostName) out["node.id"] = "\"hostname\"";
  return out;
}

std::string to_toml(const Settings& settings) {
  Settings copy = settings;
  Settings usual;
  const std::vector<Setting> defaults = text_settings(usual);
  std::string out;
  std::string section;
  size_t at = 0;
  for (const Setting& setting : text_settings(copy)) {
    const std::string value = toml_value(setting);
    if (value == toml_value(defaults[at++])) continue;
    const size_t dot = setting.name.find('.');
    if (setting.name.substr(0, dot) != section) {
      section = setting.name.substr(0, dot);
      out += fmt::format("[{}]\n", section);
    }
    out += fmt::format("{} = {}\n", setting.name.substr(dot + 1), value);
  }
  return out;
}

}  // namespace drumlin::server
