// The publisher's part of the protocol of NATS. Pure.
// https://docs.nats.io/reference/reference-protocols/nats-protocol
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "notify/publisher.h"
#include "runtime/network.h"

namespace drumlin::notify::nats {

// What a server sends.
struct Operation {
  enum class Kind : uint8_t { kInfo, kPing, kPong, kOk, kError, kMessage };
  Kind kind = Kind::kOk;
  std::string text = {};  // of kInfo and kError; the payload of kMessage
  std::string subject = {};
  std::string headers = {};
};
// Removes the first operation from `input`. Nothing: it is incomplete. kCorrupt, also if it is
// larger than any answer to a publisher.
Result<std::optional<Operation>> take_operation(std::string_view& input);

struct ServerInfo {
  bool headers = false;
  bool tls_required = false;
  bool tls_available = false;
  size_t max_payload = 0;
  bool lame_duck = false;              // it is about to stop
  std::vector<Endpoint> cluster = {};  // where its servers take clients
};
// kCorrupt.
Result<ServerInfo> parse_info(std::string_view text);

// A secret without a user is a token.
std::string connect_line(const std::string& user, const std::string& secret);

// Appends an HPUB. Returns the size that counts for ServerInfo::max_payload. `reply` may be empty.
size_t append_publication(std::string& out, std::string_view subject, std::string_view reply,
                          const Message& message);

// OK if the message says that JetStream has stored ours. kRefused: it is too large for the stream.
Status check_acknowledgement(const Operation& answer);

}  // namespace drumlin::notify::nats
