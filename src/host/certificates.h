// Where Linux distributions keep the certificates of public issuers. All functions block.
#pragma once

#include <string>

#include "base/status.h"

namespace drumlin::host {

// The path of this system's file; empty: it has none. Tests name another `root`.
std::string system_certificates(const std::string& root = "");

// The file that a setting means. The settings have Debian's path of the certificates as their
// default, so on another distribution that stands for system_certificates().
std::string configured_file(const std::string& path, const std::string& root = "");

Result<std::string> read_configured_file(const std::string& path);

}  // namespace drumlin::host
