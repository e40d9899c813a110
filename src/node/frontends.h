// Frontends: the S3 port and the API port of a node, served on each of its reactors (decision 38).
// Only the first reactor may call it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "identity/root_keys.h"
#include "node/admin/admin.h"
#include "node/listeners.h"

namespace drumlin::node {

class Frontends {
 public:
  struct Parts : LocalNode {
    const Hooks& hooks;
    Listeners& listeners;  // it takes those of S3 and API
    const ConfiguredFiles& configured;
    router::Router& router;
    Admin& admin;
    audit::Log* audit;  // may be null
    std::shared_ptr<identity::RootKeys> root_keys;
    bool durable;  // the kv is not in memory
    tracing::Tracer& tracer;
  };
  explicit Frontends(const Parts& node);
  // REQUIRES: drain() has returned, or the node's fibers were killed.
  ~Frontends();
  Frontends(const Frontends&) = delete;
  Frontends& operator=(const Frontends&) = delete;

  // All of these yield, and are called once, in this order.
  void start();
  // Accepts no more requests.
  void stop();
  // Waits for the requests in progress, and writes the access logs. False: at the deadline some
  // requests had not ended.
  bool settle(Instant deadline);
  // Closes all connections at the deadline, and waits until the other reactors have no fibers.
  void drain(Instant deadline);

  size_t s3_requests() const;  // in progress

 private:
  struct Common;
  struct Frontend;
  // Runs `step` for each frontend, on its reactor.
  void for_each(const std::function<void(Frontend&)>& step);
  bool await_requests(Instant deadline);

  const Parts node_;
  std::unique_ptr<Common> common_;
  std::vector<std::unique_ptr<Frontend>> frontends_;
};

// Waits until all other fibers of the calling fiber's reactor have ended, because they use parts.
void await_fibers(Runtime& runtime, const observe::Log& log);

}  // namespace drumlin::node
