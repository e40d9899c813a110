// SharedPort: a port on which several nodes of a machine listen. The kernel gives connections to
// every process that listens, so a node must not listen while it cannot serve them.
#pragma once

#include <memory>

#include "runtime/runtime.h"

namespace drumlin::node {

class SharedPort final : public Listener {
 public:
  // It is not open at first. `runtime` must outlive it.
  SharedPort(Runtime& runtime, Endpoint endpoint);

  // Connections that were accepted stay.
  void set_open(bool open);

  // Waits while the port is not open. Also fails as Network::listen() does.
  Result<std::unique_ptr<Stream>> accept() override;
  void close() override;
  Endpoint local() const override { return endpoint_; }

 private:
  Runtime& runtime_;
  const Endpoint endpoint_;
  std::shared_ptr<Listener> socket_;
  WaitQueue changed_;
  bool open_ = false;
  bool closed_ = false;
};

}  // namespace drumlin::node
