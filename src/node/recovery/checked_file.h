// The framing of small files in the data directory that a node can do without if they are damaged:
// four bytes that name the format, the u32 CRC-32C of the payload, and the payload.
#pragma once

#include <string>
#include <string_view>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "runtime/read_file.h"
#include "runtime/runtime.h"

namespace drumlin::node {

inline std::string checked_file_of(std::string_view magic, std::string_view payload) {
  std::string bytes(magic);
  Writer(bytes).u32(crc32c(payload));
  return bytes.append(payload);
}

// kCorrupt.
inline Result<std::string> checked_payload_of(std::string_view bytes, const std::string& path,
                                              std::string_view magic) {
  Reader in(bytes);
  const bool named = in.raw(magic.size()) == magic;
  const uint32_t crc = in.u32();
  const std::string_view payload = in.rest();
  if (!in.ok() || !named || crc != crc32c(payload))
    return Status(Code::kCorrupt, "the file " + path + " is damaged");
  return std::string(payload);
}

// The payload. Yields. kNotFound, kCorrupt, and errors of the disk.
inline Result<std::string> read_checked_file(Runtime& runtime, const std::string& path,
                                             std::string_view magic) {
  Result<std::string> bytes =
      runtime.offload([&] { return read_damaged_file(runtime.disk().blocking(), path); });
  DRUMLIN_TRY(bytes.status());
  return checked_payload_of(*bytes, path, magic);
}

}  // namespace drumlin::node
