// ChildListeners: lets a parent close the listening sockets of its child. A killed process keeps
// them while one of its threads is stuck on a drive. The kernel would then give it connections that
// it never accepts, and the process that replaces it could not bind the same ports.
#pragma once

#include <utility>
#include <vector>

#include "host/fd.h"

namespace drumlin::host {

class ChildListeners {
 public:
  // `from_child`: one end of a pair of Unix sockets. No call blocks.
  explicit ChildListeners(Fd from_child) : from_child_(std::move(from_child)) {}
  // Takes those that the child has opened, and forgets those that it has shut down.
  void collect();
  void shut_down();

 private:
  Fd from_child_;
  std::vector<Fd> listeners_;
};

// In the child, while it has one thread: from now on its listeners are sent to this socket.
void share_listeners_with_parent(int to_parent);
// Does nothing in other processes. Whoever closes the listener must first call shutdown(2).
void share_listener(int listener);

}  // namespace drumlin::host
