// S3Server: the connections of a node to the bucket of a remote, and the memory for them. Internal
// to the room.
#pragma once

#include <functional>
#include <string>

#include "notify/dialer.h"
#include "runtime/sync.h"
#include "shard/remotes/remote.h"
#include "transfer/client.h"

namespace drumlin::remote {

class S3Server {
 public:
  // REQUIRES: the remote has one valid URL.
  S3Server(Runtime& runtime, const shard::Remote& remote, const notify::DialSettings& dial);

  transfer::Client& client() { return client_; }
  // `version`: empty for the current one.
  transfer::Request request(std::string method, std::string key, std::string_view version = {},
                            std::string query = {}) const;

  // Whether the server answers, and the keys may list the bucket. Yields.
  Status probe(Instant deadline = kNever);
  // Runs `send` when so much memory is free. That also limits the number of connections. Yields.
  Status with_memory(uint64_t bytes, const std::function<Status()>& send);
  void stop() { dialer_.stop(); }

 private:
  const std::string bucket_;
  const std::string prefix_;
  notify::Dialer dialer_;
  transfer::Client client_;
  Semaphore memory_;
};

// Whether the failure may concern only the one object, so that waiting would not help.
bool is_refusal(const Status& failure);

}  // namespace drumlin::remote
