// What the clients of Kafka and NATS share.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "notify/dialer.h"
#include "notify/publisher.h"
#include "runtime/sync.h"
#include "shard/remotes/remote.h"

namespace drumlin::notify {

struct BrokerUrl {
  Endpoint endpoint;
  bool tls = false;
};
// "kafka://HOST[:PORT]" or "kafka+tls://…", and the same for nats. kInvalidArgument.
Result<std::vector<BrokerUrl>> parse_broker_urls(const shard::Remote& remote);

// REQUIRES: check_broker().
std::vector<Endpoint> listed_servers(const shard::Remote& remote);

// kInvalidArgument unless addresses, topic and way of signing in are possible.
Status check_broker(const shard::Remote& remote);

// REQUIRES: check_broker(). `runtime` must outlive it.
std::unique_ptr<Publisher> make_broker_client(Runtime& runtime, const shard::Remote& remote,
                                              const DialSettings& dial);

// Lends sessions, which hold connections, to one call at a time.
template <typename Session>
class SessionPool {
 public:
  explicit SessionPool(Runtime& runtime)
      : permits_(runtime.scheduler(), runtime.clock(), kMaxSessions) {}

  // Returns `use(session)`, a Status. A session that has failed is closed. Yields.
  template <typename Use>
  Status with_session(Instant deadline, Cancellation& stop, const Use& use) {
    if (!permits_.acquire(1, deadline, &stop).ok())
      return {Code::kUnavailable, "the server does not answer in time"};
    Session session;
    if (!idle_.empty()) {
      session = std::move(idle_.back());
      idle_.pop_back();
    }
    Status used = use(session);
    if (used.ok()) idle_.push_back(std::move(session));
    // The other connections have probably failed too.
    if (!used.ok() && !used.is(Code::kRefused)) idle_.clear();
    permits_.release(1);
    return used;
  }

 private:
  static constexpr size_t kMaxSessions = 8;
  Semaphore permits_;
  std::vector<Session> idle_;
};

}  // namespace drumlin::notify
