// Content types of files, by the extensions of their names.
#pragma once

#include <string_view>

namespace drumlin {

// Empty if the extension is not known.
std::string_view content_type_of(std::string_view path);

}  // namespace drumlin
