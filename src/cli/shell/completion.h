// `drumlin completion`: shell completion scripts for commands, flags, settings and files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/shell/command.h"

namespace drumlin::cli {

// The supported shells.
inline const std::vector<std::string> kShells = {"bash", "zsh", "fish"};

// The script for one of kShells. `settings` are the names that --set takes.
std::string completion(const Command& root, const std::vector<std::string>& settings,
                       std::string_view shell);

}  // namespace drumlin::cli
