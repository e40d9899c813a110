// Unpacks a small ZIP archive in memory. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::minio {

// The contents of the files by their paths. kCorrupt: it is no ZIP archive, is damaged, uses
// encryption or ZIP64, or its files have more than `max_bytes` together.
Result<std::map<std::string, std::string>> unzip(std::string_view archive, size_t max_bytes);

}  // namespace drumlin::minio
