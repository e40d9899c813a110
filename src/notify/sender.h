// Sender: posts messages to one webhook, signed as the Standard Webhooks specification says. It
// never follows a redirect. Any number of fibers may use it at once.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>
#include "http/client.h"
#include "notify/dialer.h"
#include "notify/publisher.h"
#include "notify/targets.h"
#include "observe/metrics.h"

namespace drumlin::notify {

class Sender final : public Publisher {
 public:
  // References must outlive the Sender.
  Sender(Runtime& runtime, observe::Metrics& metrics, Target target, DialSettings dial);

  // Makes one attempt. `id` is the same in all attempts of a message. kUnavailable: the receiver is
  // down or busy; kRefused: it answered with another error. Nothing is sent during a pause that the
  // receiver has asked for by Retry-After. Yields.
  Status send(std::string_view id, std::string_view body);

  size_t batch_size() const override { return 1; }
  Published publish(std::span<const Message> messages) override;
  void stop() override;

 private:
  struct Connection {
    std::unique_ptr<http::Client> client;
    bool busy = false;
    Instant fresh_until{};
  };
  Result<http::Client::Response> post(const http::RequestHead& head, std::string_view body);

  Runtime& runtime_;
  const Target target_;
  Dialer dialer_;
  std::list<Connection> connections_;
  Instant paused_until_{};
  observe::Counter& delivered_;
  observe::Counter& failed_;
};

}  // namespace drumlin::notify
