#include "base/format/file_header.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin {

std::string write_header_twice(std::string_view magic, std::string_view rest) {
  DRUMLIN_CHECK_EQ(magic.size(), size_t{4});
  std::string copy(magic);
  Writer out(copy);
  out.u32(crc32c(rest));
  out.raw(rest);
  return copy + copy;
}

Result<std::string_view> read_header_twice(std::string_view bytes, std::string_view magic,
                                           size_t rest_bytes) {
  const size_t size = 8 + rest_bytes;
  if (bytes.size() < 2 * size) return Status(Code::kCorrupt, "the file ends inside its header");
  for (const size_t at : {size_t{0}, size}) {
    Reader in(bytes.substr(at, size));
    const bool ours = in.raw(4) == magic;
    const uint32_t crc = in.u32();
    const std::string_view rest = in.rest();
    if (ours && crc == crc32c(rest)) return rest;
  }
  return Status(Code::kCorrupt, bytes.starts_with(magic)
                                    ? "checksum of the file's header"
                                    : "the file does not begin with " + std::string(magic));
}

}  // namespace drumlin
