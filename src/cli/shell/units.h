// Formats sizes and strings for the terminal.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace drumlin::cli {

// "512 B", "1.5 GiB".
std::string format_bytes(uint64_t bytes);

// Adds quotes. Control characters (observe/escape.h), which may come from any user, are escaped as
// in JSON: a terminal would obey them. REQUIRES: UTF-8.
std::string quote_for_terminal(std::string_view text);
// The same only for a name that has such characters. Scripts get other names as they are.
std::string name_for_terminal(std::string_view name);

}  // namespace drumlin::cli
