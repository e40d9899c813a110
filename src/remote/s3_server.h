// S3Server: the connections of a node to the bucket of a remote, and the memory for them. Internal
// to the room.
#pragma once

#include <functional>
#include <string>

#include "notify/dialer.h"
#include "remote/settings.h"
#include "runtime/sync.h"
#include "shard/remotes/remote.h"
#include "transfer/client.h"

namespace drumlin::remote {

class S3Server {
 public:
  // REQUIRES: the remote has one valid URL.
  S3Server(Runtime& runtime, const shard::Remote& remote, const Settings& settings);

  transfer::Client& client() { return client_; }
  // `version`: empty for the current one.
  transfer::Request request(std::string method, std::string key, std::string_view version = {},
                            std::string query = {}) const;

  // Whether the server answers, and the keys may list the bucket. Yields.
  Status probe(Instant deadline = kNever);
  // Aborts all uploads of a key. `code` is as for transfer::Client::send(). Yields.
  Status abort_uploads(const std::string& key, std::string* code = nullptr);
  // Deletes all versions and delete markers of a key. Yields.
  Status purge(const std::string& key, Instant deadline = kNever);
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

// The version id in an answer; empty if it has none.
std::string version_in(const transfer::Response& answer);

// The remedy for a destination that refuses tags.
std::string how_to_omit_tags(const shard::Remote& remote);

// Whether the failure may concern only the one object, so that waiting would not help.
bool is_refusal(const Status& failure);

}  // namespace drumlin::remote
