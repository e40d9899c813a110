#include "cli/shell/units.h"

#include <fmt/format.h>

#include <cstddef>

#include "observe/escape.h"

namespace drumlin::cli {

std::string format_bytes(uint64_t bytes) {
  constexpr const char* kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  if (bytes < 1024) return fmt::format("{} B", bytes);
  auto value = static_cast<double>(bytes);
  size_t unit = 0;
  for (; value >= 1024; ++unit)
    value /= 1024;
  return fmt::format("{:.1f} {}", value, kUnits[unit]);
}

std::string quote_for_terminal(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c == '\t' ? "\\u0009" : c == '\n' ? "\\u000a" : std::string(1, c);
  }
  return observe::escape_controls(out) + "\"";
}

std::string name_for_terminal(std::string_view name) {
  const bool plain =
      name.find('\n') == std::string_view::npos && observe::escape_controls(name) == name;
  return plain ? std::string(name) : quote_for_terminal(name);
}

}  // namespace drumlin::cli
