// LoopbackServer: a small HTTP server for one reader's browser. It answers one request at a time in
// the calling thread, because each may fork a run, which is unsafe in a process with threads.
//
// Other sites that the reader visits can send requests to loopback too. So it obeys only requests
// for its own address (against DNS rebinding) that come from its own page, or from no page at all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>

#include "base/status.h"
#include "http/message.h"
#include "http/parser.h"

namespace drumlin::sim {

class LoopbackServer {
 public:
  struct Response {
    int status = 200;
    std::string content_type;
    std::string body;
    std::string policy = "default-src 'none'";  // Content-Security-Policy
  };
  using Handler = std::function<Response(const http::RequestHead& head, const std::string& body)>;

  static constexpr size_t kMaxBodyBytes = 256 << 10;
  static Response refusal(int status, std::string why);

  LoopbackServer() = default;
  ~LoopbackServer();
  LoopbackServer(const LoopbackServer&) = delete;
  LoopbackServer& operator=(const LoopbackServer&) = delete;

  // On 127.0.0.1. `port`: 0 for any that is free.
  Status listen(uint16_t port);
  uint16_t port() const { return port_; }
  // Waits up to a second, and answers the requests that are complete.
  void serve(const Handler& handler);

 private:
  struct Connection {
    int fd = -1;
    double deadline_s = 0;
    std::string bytes;  // after the head has been read, only those of the body
    http::HeadScanner scanner;
    std::optional<http::RequestHead> head;
    size_t body_bytes = 0;
    bool answered = false;  // what arrives now is dropped, until the client closes
  };

  void accept_one();
  // Returns whether the connection stays open.
  bool receive(Connection& connection, const Handler& handler) const;
  // A response, if the request is refused before its body.
  std::optional<Response> read_head(Connection& connection) const;
  bool is_own(const http::RequestHead& head) const;

  int listener_ = -1;
  uint16_t port_ = 0;
  std::list<Connection> connections_;
};

}  // namespace drumlin::sim
