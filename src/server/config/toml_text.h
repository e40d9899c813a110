// Parses the TOML of configurations and declared set-ups.
#pragma once

#include <toml++/toml.h>

#include <string_view>

#include "base/status.h"

namespace drumlin::server {

// kInvalidArgument names file and line. Also for a text that is too deep or has too many tables
// (docs/LIMITS.md): the library would overflow the stack, or fill the memory.
Result<toml::table> parse_toml(std::string_view text, std::string_view file_name);

}  // namespace drumlin::server
