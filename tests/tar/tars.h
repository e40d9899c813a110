// Writes and reads tars in memory, for tests and fuzz targets.
#pragma once

#define ZLIB_CONST
#include <zlib.h>

#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "tar/reader.h"

namespace drumlin::tar_test {

using Files = std::vector<std::pair<std::string, std::string>>;  // paths and contents

// Without the end mark.
inline std::string tar_of(const Files& files) {
  std::string out;
  for (const auto& [path, content] : files) {
    TarHeader header;
    header.path = path;
    header.size = content.size();
    write_tar_header(header, out);
    out.append(content).append(tar_padding(content.size()), '\0');
  }
  return out;
}

inline std::string gzip_of(std::string_view plain) {
  z_stream stream{};
  deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
  std::string out(deflateBound(&stream, plain.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(plain.data());
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

inline std::string s2_frame(uint8_t type, std::string_view content) {
  std::string out(4, '\0');
  store_le(out.data(), static_cast<uint32_t>(content.size() << 8U | type));
  return out.append(content);
}

// A frame of `type` 0 or 1, whose `bytes` stand for `plain`.
inline std::string s2_block(uint8_t type, std::string_view bytes, std::string_view plain) {
  std::string checksum(4, '\0');
  store_le(checksum.data(), std::rotr(crc32c(plain), 15) + 0xa282ead8U);
  return s2_frame(type, checksum.append(bytes));
}

inline std::string s2_start() {
  return s2_frame(0xff, "S2sTwO");
}

class PieceSource final : public ByteSource {
 public:
  PieceSource(std::string_view bytes, size_t piece_bytes)
      : bytes_(bytes), piece_bytes_(piece_bytes) {}
  Result<std::string> read() override {
    std::string piece(bytes_.substr(0, piece_bytes_));
    bytes_.remove_prefix(piece.size());
    return piece;
  }

 private:
  std::string_view bytes_;
  size_t piece_bytes_;
};

inline void run_here(size_t /*bytes*/, const std::function<void()>& job) {
  job();
}

struct Unpacked {
  Files files;  // those that were read whole
  Status status;
};

inline Unpacked unpack(std::string_view bytes, size_t piece_bytes = 1 << 20,
                       uint64_t max_bytes = 16 << 20) {
  PieceSource source(bytes, piece_bytes);
  TarReader reader(source, max_bytes, run_here);
  Unpacked out;
  for (auto header = reader.next(); header.ok() && *header; header = reader.next()) {
    const auto content = reader.read((*header)->size);
    if (content.ok()) out.files.emplace_back((*header)->path, *content);
  }
  out.status = reader.status();
  return out;
}

}  // namespace drumlin::tar_test
