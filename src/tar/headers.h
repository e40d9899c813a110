// The headers of tar files. Writes pax (POSIX.1-2001); reads pax, ustar, V7, and GNU's long names
// and binary sizes. libarchive is not used: it converts names by the locale of the process, and
// has no interface for pax comments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tar/source.h"

namespace drumlin {

inline constexpr size_t kTarBlock = 512;

struct TarHeader {
  enum class Type : unsigned char { kFile, kDirectory, kHardLink, kSpecial };
  Type type = Type::kFile;
  std::string path;
  std::string link;       // only read
  uint64_t size = 0;      // of the content that follows
  uint64_t modified = 0;  // Unix seconds; only written
  // The pax record "comment", which tar programs ignore. Read only from headers that Drumlin wrote.
  std::optional<std::string> comment;
  // The pax records whose names begin with "minio.", in order. Only read.
  std::vector<std::pair<std::string, std::string>> minio_records;
};

// The number of zero bytes after content of this size.
constexpr size_t tar_padding(uint64_t size) {
  return (kTarBlock - size % kTarBlock) % kTarBlock;
}

// Whether `block` is a header with a correct checksum, or the end mark.
bool is_tar_block(std::string_view block);

// For a file or directory.
void write_tar_header(const TarHeader& header, std::string& out);

// Nothing at the end mark, after which only zeros may follow. kCorrupt for damage and for an input
// that ends early; kUnsupported for sparse files and multi-volume archives. May yield.
Result<std::optional<TarHeader>> read_tar_header(SourceReader& input);

// Exactly `size` bytes, or kCorrupt. May yield.
Result<std::string> read_tar_bytes(SourceReader& input, size_t size);

}  // namespace drumlin
