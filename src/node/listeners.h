// The three ports of a node.
#pragma once

#include <memory>

#include "node/node.h"
#include "node/shared_port.h"

namespace drumlin::node {

struct Listeners {
  std::unique_ptr<Listener> s3;
  std::unique_ptr<Listener> api;
  std::unique_ptr<Listener> peer;
  SharedPort* shared_s3 = nullptr;    // `s3`, with ports.shared
  SharedPort* machine_api = nullptr;  // a part of `api`, if Config::is_drive_of_machine()
};

// Resolves node.listen, and binds all ports to one of its addresses. Yields.
Result<Listeners> bind_listeners(const LocalNode& self, Cancellation& stop);

}  // namespace drumlin::node
