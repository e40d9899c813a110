// A body file: a whole copy of a large body, or one fragment of it. Pure.
//
// The file begins with the bytes as they are, so chunks have fixed offsets and may be written in
// any order. A trailer says whose bytes they are, and has their checksums.
// docs/formats/body-file.md has the names and the layout.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/status.h"

namespace drumlin::drives {

struct FileId {
  uint32_t shard = 0;
  uint64_t body = 0;
  // Of a fragment (shard/coding/types.h); all 0 for a whole copy.
  uint64_t attempt = 0;
  uint32_t slot = 0;
  uint64_t assignment = 0;
  auto operator<=>(const FileId&) const = default;

  bool is_copy() const { return attempt == 0; }
  std::string path() const;  // below a drive
  // Nothing: no body file in the directory of `shard` has this name.
  static std::optional<FileId> of_name(uint32_t shard, std::string_view name);
};

inline constexpr std::string_view kBodyDirectory = "large";
inline constexpr std::string_view kPartialSuffix = ".part";  // of a file that is being written
// Of an adopted file whose number another body has by now. It is neither used nor deleted.
inline constexpr std::string_view kSetAsideSuffix = ".aside";
std::string directory_of(uint32_t shard);

// What a file must hold.
struct Content {
  uint64_t size = 0;
  uint32_t chunk_bytes = 0;    // of each chunk but the last
  std::vector<uint32_t> crcs;  // crc32c of each chunk
  bool operator==(const Content&) const = default;

  bool sound() const;
  uint64_t offset_of(uint32_t chunk) const { return uint64_t{chunk} * chunk_bytes; }
  uint32_t size_of(uint32_t chunk) const;  // REQUIRES: the chunk exists
};

// A chunk is checked in pieces, so that a small range does not read all of it.
inline constexpr uint32_t kPieceBytes = 64 * 1024;
std::vector<uint32_t> piece_crcs_of(const Blob& chunk);
// The checksum of a chunk of `size` bytes, from those of its pieces.
uint32_t joined_crc(const std::vector<uint32_t>& piece_crcs, size_t size);

// The length of a complete file with `size` bytes of content, which must not be 0.
uint64_t file_bytes(uint64_t size, uint32_t chunk_bytes);

struct Trailer {
  FileId id;
  Content content;
  std::vector<uint32_t> piece_crcs;  // of all chunks, in order
  bool operator==(const Trailer&) const = default;

  size_t first_piece_of(uint32_t chunk) const;
  std::string encode() const;
  // The length of a file's trailer, from its last bytes. kCorrupt.
  static Result<uint32_t> length_in(std::string_view end_of_file);
  // kCorrupt, kUnsupported.
  static Result<Trailer> decode(std::string_view bytes);
};

}  // namespace drumlin::drives
