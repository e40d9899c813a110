// ApiClient: sends requests to the API port of a node, over a pool of connections. Any number of
// fibers may use it at once. It makes one attempt per call: the caller decides what to retry, and
// paces the attempts with a Backoff.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/backoff.h"
#include "http/client.h"

namespace drumlin::client {

class ApiClient {
 public:
  // Creates a connection when none is idle. Each call may choose another node.
  using Connect = std::function<Result<std::unique_ptr<http::Client>>()>;

  struct Attempt {
    Endpoint endpoint;
    // Any HTTP status is a success. Errors are those of http::Client.
    Result<http::Client::Response> response;
  };

  // `credentials`: "ACCESS_KEY:SECRET_KEY", sent as HTTP Basic. Empty if the caller signs requests.
  ApiClient(Runtime& runtime, Connect connect, std::string_view credentials);

  // Fails only if `connect` does. After a network error or a 5xx status the connection is not
  // reused, so that a retry can reach another node. Yields.
  Result<Attempt> send(http::RequestHead head, std::string_view body, Duration timeout,
                       size_t max_response_bytes);

  // Whether any request has had a response. Until then the address may be wrong, and callers should
  // give up early.
  bool has_answered() const { return has_answered_; }
  Runtime& runtime() const { return runtime_; }

 private:
  Runtime& runtime_;
  const Connect connect_;
  const std::string authorization_;
  bool has_answered_ = false;
  std::vector<std::unique_ptr<http::Client>> idle_;
};

}  // namespace drumlin::client
