// Scram: the client's side of one SCRAM exchange (RFC 5802), without channel binding. As in Kafka,
// names and passwords are not normalized. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/hash/digest.h"
#include "base/status.h"

namespace drumlin::notify::kafka {

class Scram {
 public:
  // Of "SCRAM-SHA-256" and "SCRAM-SHA-512".
  static std::optional<Hasher::Kind> hash_of(std::string_view mechanism);

  // `nonce`: random, printable, without commas.
  Scram(Hasher::Kind hash, std::string_view user, std::string password, std::string nonce);

  std::string first_message() const { return "n,," + first_; }
  // Takes milliseconds. kCorrupt.
  Result<std::string> final_message(std::string_view challenge);
  // kPermissionDenied unless the server has proved that it knows the password.
  Status check_server(std::string_view last) const;

 private:
  const Hasher::Kind hash_;
  const std::string password_;
  const std::string nonce_;
  std::string first_;
  std::string server_signature_;
};

}  // namespace drumlin::notify::kafka
