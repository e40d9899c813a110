// MockServices: a key server with the transit API of Vault, and the receivers of an audit webhook
// and of events, on one port of a simulated client.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "http/reader.h"
#include "runtime/runtime.h"

namespace drumlin::sim {

class MockServices {
 public:
  static constexpr std::string_view kToken = "token-of-the-key-server";  // about to expire
  static constexpr std::string_view kUnknownKey = "unknown";             // all other names exist
  enum class Mode : uint8_t { kSound, kSealed, kDenies, kReturnsOtherKeys };

  // Serves until the world ends.
  static std::shared_ptr<MockServices> start(Runtime& runtime, uint16_t port, Rng rng);
  MockServices(const Clock& clock, Rng rng) : clock_(clock), rng_(rng) {}

  Mode mode = Mode::kSound;
  std::string audit_lines;      // all that were posted to /audit
  std::vector<Instant> events;  // when something was posted to /events; kSealed refuses it

 private:
  struct Reply {
    int status = 0;
    std::string body = "{}";
  };
  Status serve_request(Stream& stream, http::MessageReader& reader);
  Reply answer(const http::RequestHead& head, const std::string& body);
  std::string draw_key();

  const Clock& clock_;
  Rng rng_;
  std::map<std::string, std::string> data_keys_;  // in base64, by key name and ciphertext
};

}  // namespace drumlin::sim
