// Position: how far somebody has followed the changes of a bucket. Clients get it as a text, a cursor,
// with which they can go on at any time, at any node.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace drumlin::feed {

struct Position {
  uint64_t incarnation = 0;    // of the bucket
  std::vector<uint64_t> told;  // of each partition: all entries up to this one
  // Later entries that were told with the rest of their transaction: partition and index.
  std::set<std::pair<uint32_t, uint64_t>> ahead = {};
  bool operator==(const Position&) const = default;
};

// Bytes and their checksum as letters, digits, "-" and "_".
std::string to_token(std::string bytes);
// nullopt if the text is malformed, or its checksum does not fit.
std::optional<std::string> from_token(std::string_view text);

// A position as such a token.
std::string to_text(const Position& position);
std::optional<Position> parse_position(std::string_view text);

}  // namespace drumlin::feed
