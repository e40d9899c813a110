// Batch: which messages of one call of Publisher::publish() a broker has accepted.
//
// A delivery can only count messages from the first. So those that were accepted behind one that
// failed come again, and the publisher remembers them in order not to send them twice.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "notify/publisher.h"

namespace drumlin::notify {

class Batch {
 public:
  // Of one publisher. It is bounded; what it forgets is sent twice.
  using Memory = std::set<std::string>;

  // Both must outlive it.
  Batch(std::span<const Message> messages, Memory& memory);

  // Those of the first `limit` messages that are not accepted, in order.
  std::vector<const Message*> waiting(size_t limit = SIZE_MAX) const;
  // REQUIRES: it comes from waiting().
  void accept(const Message* message);
  // The number of accepted messages, from the first.
  size_t count() const;
  // Remembers the other accepted messages. `failure` is that of the first one that waits.
  Published finish(Status failure);

 private:
  const std::span<const Message> messages_;
  Memory& memory_;
  std::vector<bool> accepted_;
};

}  // namespace drumlin::notify
