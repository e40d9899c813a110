// Decides where the file engine stores each value: the name of its file, and the offset in it.
//
// "<shard>.<index>" holds only the body from this log entry. A large body, which arrived in chunks,
// is named "<shard>.<number>.large", followed by the chunk size if that is not the default, because
// it determines the offset of each chunk. A body that arrived with or after a snapshot has the
// generation in its name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace drumlin::bodies {

struct Home {
  std::string name;  // file name, without '/', '@' and '~'; unique for each home
  std::string rows;  // common prefix of the keys of all values in that file
  uint64_t offset = 0;
  size_t head_bytes = 0;   // length of the value's prefix that stays in its row
  bool in_chunks = false;  // the file is written by several batches
};

// The homes of the pieces from bodies/kv. For FileValues::Options::home.
struct PieceHomes {
  uint32_t chunk_bytes = 0;
  bool usual_chunk_bytes = true;
  std::string (*large_name)(uint64_t number) = nullptr;  // file name of a large body

  // `value` may be empty. REQUIRES: `key` is the key of a piece.
  Home operator()(std::string_view key, std::string_view value) const;
  // For FileValues::Options::twins: the same body in the shard's other generations.
  static std::vector<std::string> twins(std::string_view key);
};

}  // namespace drumlin::bodies
