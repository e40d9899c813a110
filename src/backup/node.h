// Node: sends the requests of protocol.h to a cluster. Any number of fibers may use it at once.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>
#include "backup/protocol_codec.h"
#include "http/client.h"

namespace drumlin::backup {

class Node {
 public:
  // A client for the API port of any node. Called again after each failure.
  using Connect = std::function<Result<std::unique_ptr<http::Client>>()>;
  // `credentials`: "ACCESS_KEY:SECRET_KEY" of root. `patience`: how long a request is repeated while
  // the cluster is unavailable.
  Node(Runtime& runtime, Connect connect, std::string_view credentials, Duration patience);

  // Yields. Errors as protocol.h says, and kUnavailable.
  template <typename T>
  Result<typename T::Answer> ask(T request) {
    DRUMLIN_ASSIGN(const std::string answer, send(encode(Request(std::move(request)))));
    return shard::decode_value<typename T::Answer>(answer, "answer of the node");
  }
  Runtime& runtime() const { return runtime_; }

 private:
  Result<std::string> send(const std::string& request);
  Result<std::string> attempt(const std::string& request);

  Runtime& runtime_;
  const Connect connect_;
  const Duration patience_;
  http::RequestHead head_;
  bool answered_ = false;  // until then nothing is repeated, so that a wrong address fails at once
  std::vector<std::unique_ptr<http::Client>> idle_;
};

}  // namespace drumlin::backup
