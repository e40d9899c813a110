#include "shard/remotes/remote.h"

#include <array>

#include "base/format/archive.h"

namespace drumlin::shard {

std::string_view name_of(Remote::Kind kind) {
  constexpr std::array<std::string_view, 4> kKindNames = {"bucket", "tier", "kafka", "nats"};
  return kKindNames.at(static_cast<size_t>(kind));
}

std::string encode(const Remote& remote) {
  return encode_value(remote);
}

Result<Remote> decode_remote(std::string_view value) {
  return decode_value<Remote>(value, "remote");
}

}  // namespace drumlin::shard
