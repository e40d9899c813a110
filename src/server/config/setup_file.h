// Reads a declared set-up from TOML (docs/SETUP.md).
#pragma once

#include <string>

#include "base/status.h"
#include "setup/declaration.h"

namespace drumlin::server {

// Adds what the file declares to `out`. Of a node's configuration it reads the section [setup].
// Also reads the files and environment variables that it names. kInvalidArgument names file and
// line, and shows no secret.
Status read_setup_file(const std::string& path, setup::Declaration& out);

}  // namespace drumlin::server
