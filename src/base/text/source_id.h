// The version ids of other S3 servers that an imported version can keep.
#pragma once

#include <string_view>

namespace drumlin {

// A UUID in lower case, or 32 letters, digits and "._-" as at Amazon. Drumlin assigns no such id.
bool is_source_id(std::string_view text);

}  // namespace drumlin
