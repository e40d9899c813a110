#include "sim/oracle/advice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"

namespace drumlin::sim {

std::set<uint32_t> AdminCommand::numbers() const {
  std::set<uint32_t> out;
  for (const std::string& argument : arguments) {
    if (const auto number = parse_unsigned(argument)) out.insert(static_cast<uint32_t>(*number));
  }
  return out;
}

std::optional<AdminCommand::Request> AdminCommand::request() const {
  std::string options;
  for (const std::string& flag : flags)
    options += "&" + flag.substr(2);
  if (name == "repair") return Request{"POST", "/v1/verify?repair"};
  if (name == "verify") return Request{"POST", options.empty() ? "/v1/verify" : "/v1/verify?deep"};
  if (name == "balance" && arguments.empty()) return Request{"POST", "/v1/cluster/balance"};
  if (arguments.empty()) return std::nullopt;
  const std::string& first = arguments.front();
  if (name == "drain" || name == "resume")
    return Request{"POST", "/v1/cluster/nodes/" + first + "/" + name};
  if (name == "coding" && first == "off") return Request{"POST", "/v1/coding?scheme=off"};
  if (name == "remove") return Request{"DELETE", "/v1/cluster/nodes/" + first};
  if (name == "drive add") return Request{"POST", "/v1/drives?path=" + first + options};
  if (name == "drive remove") return Request{"DELETE", "/v1/drives?drive=" + first + options};
  if (name == "replace")
    return Request{"POST",
                   fmt::format("/v1/replace?nodes={}{}", fmt::join(arguments, ","), options)};
  return std::nullopt;
}

std::vector<AdminCommand> commands_in(std::string_view text) {
  constexpr std::string_view kProgram = "drumlin admin ";
  std::vector<AdminCommand> out;
  const std::vector<std::string_view> parts = split(text, '`');
  for (size_t i = 1; i + 1 < parts.size(); i += 2) {
    if (!parts[i].starts_with(kProgram)) continue;
    AdminCommand& command = out.emplace_back();
    for (const std::string_view word : split(parts[i].substr(kProgram.size()), ' ')) {
      if (word.starts_with("--")) {
        command.flags.emplace(word);
      } else if (command.name.empty() || command.name == "drive") {
        command.name += (command.name.empty() ? "" : " ") + std::string(word);
      } else {
        command.arguments.emplace_back(word);
      }
    }
  }
  return out;
}

std::set<uint32_t> nodes_named_in(std::string_view text) {
  std::set<uint32_t> out;
  bool expected = false;
  for (const std::string_view word : split(text, ' ')) {
    const auto number = parse_unsigned(word.substr(0, word.find_first_of(",.;:")));
    if (expected && number) out.insert(static_cast<uint32_t>(*number));
    expected = word == "node" || word == "nodes" || (expected && number && word.ends_with(','));
  }
  return out;
}

std::string path_in(std::string_view text) {
  for (const std::string_view word : split(text, ' ')) {
    if (word.starts_with('/')) return std::string(word.substr(0, word.find_first_of("`,;:")));
  }
  return {};
}

}  // namespace drumlin::sim
