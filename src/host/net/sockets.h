// TCP sockets behind runtime/network.h: non-blocking, edge-triggered, TCP_NODELAY. A call tries
// first and waits only if it would block. Streams and listeners must not outlive the Reactor.
#pragma once

#include <memory>

#include "host/net/resolver.h"
#include "host/reactor.h"
#include "runtime/network.h"

namespace drumlin::host {

class Sockets final : public Network {
 public:
  Sockets(Reactor& reactor, Resolver& resolver) : reactor_(reactor), resolver_(resolver) {}
  // kPermissionDenied too, for a port that this user may not have.
  Result<std::unique_ptr<Listener>> listen(const Endpoint& endpoint) override;
  Result<std::unique_ptr<Listener>> listen_shared(const Endpoint& endpoint) override;
  // kExhausted too, when out of descriptors.
  Result<std::unique_ptr<Stream>> connect(const Endpoint& endpoint, Instant deadline) override;
  Result<std::unique_ptr<Stream>> adopt(std::unique_ptr<Stream> stream) override;
  Result<std::vector<std::string>> resolve(const std::string& host, Instant deadline,
                                           Cancellation* cancellation) override;

 private:
  Reactor& reactor_;
  Resolver& resolver_;
};

}  // namespace drumlin::host
