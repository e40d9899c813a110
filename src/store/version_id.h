// Version ids as clients see them: "null", or 17 letters and digits without an order, so that no
// client comes to rely on one. An imported version shows the id that its source gave it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace drumlin::store {

// `id`: see shard::ObjectRecord::id.
std::string version_text(uint64_t id);
// The same for a version that may be imported: see shard::ObjectRecord::source_id.
std::string version_text(uint64_t id, std::string_view source_id);
// nullopt: the text is not an id that Drumlin assigns.
std::optional<uint64_t> parse_version(std::string_view text);

}  // namespace drumlin::store
