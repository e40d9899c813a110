// Connections: the pool behind a Client. It makes one attempt per call, directly or through the
// remote's proxy. Internal to the room.
#pragma once

#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "http/client.h"
#include "transfer/remote.h"

namespace drumlin::transfer {

class Connections {
 public:
  // Both must outlive it.
  Connections(Runtime& runtime, const Remote& remote) : runtime_(runtime), remote_(remote) {}

  // As http::Client::request(). It sets Options::silence_if_reused itself. Yields.
  Result<http::Client::Response> send(const Endpoint& to, http::RequestHead head,
                                      std::string_view body, http::Client::Options options);
  // Writes the head to a new connection, and leaves the answer to the caller. Yields.
  Connected open(const Endpoint& to, http::RequestHead head);

  // Until then the address may be wrong.
  bool has_answered() const { return has_answered_; }

 private:
  struct Idle {
    std::unique_ptr<http::Client> client;
    Instant since;
  };
  const Proxy* proxy_for(const Endpoint& to) const;
  void address_to_proxy(const Proxy* via, http::RequestHead& head) const;
  std::unique_ptr<http::Client> take(const Endpoint& to, const Proxy* via, bool reads);

  Runtime& runtime_;
  const Remote& remote_;
  std::map<Endpoint, std::vector<Idle>> idle_;  // the most recent last
  Duration usual_wait_{};                       // the longest of the last few, for a read
  bool avoids_proxy_ = false;                   // an optional one
  bool proxy_has_worked_ = false;
  bool has_answered_ = false;
};

}  // namespace drumlin::transfer
