// Reads the list of directories on which a server runs, with MinIO's patterns such as /d{1...4}.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace drumlin::server {

inline constexpr size_t kMinDirectories = 3;
inline constexpr size_t kMaxDirectories = 16;

// Whether it has a range in braces, even a mistyped one.
bool has_pattern(std::string_view word);

// Replaces each pattern by its directories. {01...12} keeps its zeros. kInvalidArgument for a
// mistyped pattern, a URL, or more than kMaxDirectories.
Result<std::vector<std::string>> expand_directories(const std::vector<std::string>& words);

// The absolute path without "." and repeated or trailing slashes. It touches no drive, because one
// may hang.
std::string plain_path(std::string_view path);

}  // namespace drumlin::server
