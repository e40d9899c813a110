// Node: sends the requests of protocol.h to a cluster. Any number of fibers may use it at once.
#pragma once

#include <string>
#include "backup/protocol_codec.h"
#include "client/api_client.h"

namespace drumlin::backup {

class Node {
 public:
  // `connect` may choose any node. `credentials`: "ACCESS_KEY:SECRET_KEY" of root. `retry_time`:
  // how long a request is retried while the cluster is unavailable.
  Node(Runtime& runtime, client::ApiClient::Connect connect, std::string_view credentials,
       Duration retry_time);
  Node(Node&&) = default;
  virtual ~Node() = default;

  // Yields. Fails with the errors listed in protocol.h, or kUnavailable.
  template <typename T>
  Result<typename T::Answer> ask(T request) {
    DRUMLIN_ASSIGN(const std::string answer, send(encode(Request(std::move(request)))));
    return decode_value<typename T::Answer>(answer, "answer of the node");
  }
  Runtime& runtime() const { return api_.runtime(); }

 private:
  // Virtual, so that tests can answer in place of a cluster.
  virtual Result<std::string> send(const std::string& request);
  Result<std::string> attempt(const std::string& request);

  client::ApiClient api_;
  const Duration retry_time_;
};

}  // namespace drumlin::backup
