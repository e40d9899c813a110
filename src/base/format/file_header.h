// The header of a file, there twice, so that no damaged byte costs the file: magic, CRC-32C of the rest, the rest.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin {

// `magic`: 4 bytes.
std::string write_header_twice(std::string_view magic, std::string_view rest);
// The rest, from the first copy that is intact. kCorrupt with the reason.
Result<std::string_view> read_header_twice(std::string_view bytes, std::string_view magic,
                                           size_t rest_bytes);

}  // namespace drumlin
