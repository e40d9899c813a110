// ServerList: the servers of one Kafka or NATS cluster, in the order in which to try them. It has
// those that the operator has listed, and those that a server has named.
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "notify/dialer.h"

namespace drumlin::notify {

class ServerList {
 public:
  static constexpr size_t kMaxNamed = 64;

  // `clock` must outlive it. REQUIRES: `listed` is not empty.
  ServerList(const Clock& clock, std::vector<Endpoint> listed)
      : clock_(clock), listed_(std::move(listed)) {}

  const std::vector<Endpoint>& listed() const { return listed_; }
  const std::vector<Endpoint>& named() const { return named_; }
  Dialer::NamedBy named_by(const Endpoint& server) const;

  // A server in a private network may name others in that network. So the numeric addresses that
  // are listed add theirs to `dial`. No link-local one does: clouds keep their secrets there.
  DialSettings with_own_networks(DialSettings dial) const;

  // Calls `use` for one server after the other, until it succeeds or the deadline has passed. Those
  // that have just failed come last. Yields, if `use` does.
  Status try_in_turn(Instant deadline, const std::function<Status(const Endpoint&)>& use);
  void note_failure(const Endpoint& server);

  // Replaces the named servers, unless there are none: a server that is cut off names none.
  void learn(std::vector<Endpoint> named);
  // The same with a stored list. One that waits to be stored is newer, and stays.
  void recall(std::vector<Endpoint> named);

  // For remote/named_servers.h, which stores the servers that the brokers have named.
  bool unstored = false;  // set when learn() changes them
  bool recalled = false;  // the stored ones were looked for

 private:
  std::vector<Endpoint> in_order() const;

  const Clock& clock_;
  const std::vector<Endpoint> listed_;
  std::vector<Endpoint> named_;
  std::map<Endpoint, Instant> avoided_until_;
};

}  // namespace drumlin::notify
