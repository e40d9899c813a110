// Compress: compresses each value separately, so that each can be read alone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::bodies {

enum class Codec : uint8_t { kNone = 0, kLz4 = 1, kZstd = 2 };
inline constexpr uint16_t kLastCodec = 2;

std::string_view name_of(Codec codec);
std::optional<Codec> codec_named(std::string_view name);  // "none", "lz4", "zstd"

// Returns nothing if less than a sixteenth would be saved: most large objects are compressed
// already.
std::optional<std::string> compress(Codec codec, std::string_view bytes);
// `size`: of the decompressed value. kCorrupt.
Result<std::string> decompress(Codec codec, std::string_view bytes, size_t size);
// The same if only an upper limit of that size is known.
Result<std::string> decompress_up_to(Codec codec, std::string_view bytes, size_t most);

}  // namespace drumlin::bodies
