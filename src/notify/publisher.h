// Publisher: sends event messages to one webhook or broker. Any number of fibers may use it at
// once.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "base/status.h"
#include "base/time.h"

namespace drumlin::notify {

class ServerList;

inline constexpr Duration kPublishTime = 10s;  // of one call
// A connection that has been idle for longer is not used: a firewall may have dropped it silently.
inline constexpr Duration kMaxIdleTime = 20s;
// The longest pause that a receiver can ask for, so that a wrong number does not stop it for good.
inline constexpr Duration kLongestAskedPause = 15min;

struct Message {
  std::string id;   // the same in all attempts
  std::string key;  // "BUCKET/KEY"
  std::string body;
};

struct Published {
  size_t count = 0;  // number of accepted messages, from the first
  // Of the next one. kRefused: it concerns this message. Any other error concerns the receiver.
  Status failure = {};
  // Set if the failure is only that the receiver works, but takes no more before this time.
  std::optional<Instant> resume = {};
};

class Publisher {
 public:
  virtual ~Publisher() = default;

  // How many messages one call takes.
  virtual size_t batch_size() const = 0;
  // No message is sent before the earlier ones of its key are accepted, or together with them all
  // or not at all. It may stop early without a failure, but not before the first message. Yields.
  virtual Published publish(std::span<const Message> messages) = 0;
  // Connects and signs in, without sending a message. Yields.
  virtual Status check() { return {}; }
  // Null for a webhook.
  virtual ServerList* servers() { return nullptr; }
  // Cancels the calls in progress.
  virtual void stop() = 0;
};

}  // namespace drumlin::notify
