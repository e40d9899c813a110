// Dispatcher: accepts the connections of a port on the node's first reactor, and hands each to one
// of the node's reactors, where it stays until it ends.
//
// A connection goes to the reactor with the fewest connections. The first reactor also runs the
// shards, so each of its connections counts as many times as there are reactors. It wins a tie, so
// that a single client is served without calls between threads. From four reactors on, it gets a
// connection only while no other is open.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "http/occupancy.h"
#include "observe/observer.h"
#include "runtime/runtime.h"

namespace drumlin::http {

class Dispatcher {
 public:
  // `runtime`: of the first reactor. `occupancy`: that of the port's servers; it outlives this.
  Dispatcher(Runtime& runtime, observe::Observer observer, std::unique_ptr<Listener> port,
             const Occupancy& occupancy);
  // REQUIRES: the dispatcher's fiber has ended.
  ~Dispatcher();
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  // The connections for reactor number `reactor`: 0 is the first, the others follow in the order of
  // Runtime::other_reactors(). Call once for each; only that reactor may use and destroy it.
  std::unique_ptr<Listener> listener(size_t reactor) const;

  // Neither yields.
  void start();
  void stop();

 private:
  struct Inbox;
  class InboxListener;
  class CountedStream;
  size_t open_connections() const;
  void dispatch(std::unique_ptr<Stream> stream);
  static void hand_over(std::unique_ptr<Stream> stream, const std::shared_ptr<Inbox>& inbox,
                        const std::shared_ptr<Inbox>& first);

  Runtime& runtime_;
  observe::Observer observer_;
  const std::unique_ptr<Listener> port_;
  const Occupancy& occupancy_;
  bool stopped_ = false;
  std::vector<std::shared_ptr<Inbox>> inboxes_;
};

}  // namespace drumlin::http
