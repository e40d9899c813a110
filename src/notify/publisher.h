// Publisher: sends event messages to one webhook or broker. Any number of fibers may use it at
// once.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "base/status.h"
#include "base/time.h"

namespace drumlin::notify {

inline constexpr Duration kPublishTime = 10s;  // of one call

struct Message {
  std::string id;   // the same in all attempts
  std::string key;  // "BUCKET/KEY"
  std::string body;
};

struct Published {
  size_t count = 0;  // number of accepted messages, from the first
  // Of the next one. kRefused: it concerns this message. Any other error concerns the receiver.
  Status failure = {};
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
  // Cancels the calls in progress.
  virtual void stop() = 0;
};

}  // namespace drumlin::notify
