// Where Linux distributions keep the certificates of public issuers. Both functions block.
#pragma once

#include <string>

#include "base/status.h"

namespace drumlin::host {

// The path of this system's file; empty: it has none.
std::string system_certificates();

// As read_file(). The settings have Debian's path of that file as their default, so on another
// distribution it stands for system_certificates().
Result<std::string> read_configured_file(const std::string& path);

}  // namespace drumlin::host
