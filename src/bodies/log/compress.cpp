#include "bodies/log/compress.h"

#include <lz4.h>
#include <zstd.h>

#include <array>

#include "base/check.h"

namespace drumlin::bodies {
namespace {

constexpr std::array<std::string_view, 3> kNames = {"none", "lz4", "zstd"};
constexpr int kZstdLevel = 1;  // the fastest, as writes wait for it

// Returns the number of bytes written to `out`; 0 if it is too small.
size_t compress_into(Codec codec, std::string_view bytes, std::string& out) {
  if (codec == Codec::kLz4) {
    const int written = LZ4_compress_default(
        bytes.data(), out.data(), static_cast<int>(bytes.size()), static_cast<int>(out.size()));
    return static_cast<size_t>(written);
  }
  const size_t written =
      ZSTD_compress(out.data(), out.size(), bytes.data(), bytes.size(), kZstdLevel);
  return ZSTD_isError(written) != 0 ? 0 : written;
}

}  // namespace

std::string_view name_of(Codec codec) {
  return kNames.at(static_cast<size_t>(codec));
}

std::optional<Codec> codec_named(std::string_view name) {
  for (size_t i = 0; i < kNames.size(); ++i) {
    if (kNames[i] == name) return static_cast<Codec>(i);
  }
  return std::nullopt;
}

std::optional<std::string> compress(Codec codec, std::string_view bytes) {
  if (codec == Codec::kNone || bytes.size() > LZ4_MAX_INPUT_SIZE) return std::nullopt;
  std::string out(bytes.size() - bytes.size() / 16, '\0');
  const size_t written = compress_into(codec, bytes, out);
  if (written == 0) return std::nullopt;
  out.resize(written);
  return out;
}

Result<std::string> decompress_up_to(Codec codec, std::string_view bytes, size_t most) {
  std::string out(most, '\0');
  size_t got = SIZE_MAX;  // both libraries report errors by numbers that are larger than any size
  if (codec == Codec::kLz4) {
    got = static_cast<size_t>(LZ4_decompress_safe(
        bytes.data(), out.data(), static_cast<int>(bytes.size()), static_cast<int>(most)));
  } else if (codec == Codec::kZstd) {
    got = ZSTD_decompress(out.data(), most, bytes.data(), bytes.size());
  }
  if (got > most) return Status(Code::kCorrupt, "it cannot be decompressed");
  out.resize(got);
  return out;
}

Result<std::string> decompress(Codec codec, std::string_view bytes, size_t size) {
  DRUMLIN_ASSIGN(std::string out, decompress_up_to(codec, bytes, size));
  if (out.size() != size) return Status(Code::kCorrupt, "it cannot be decompressed");
  return out;
}

}  // namespace drumlin::bodies
