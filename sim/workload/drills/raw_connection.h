// RawConnection: a client that sends any bytes at any time, unlike http::Client. All calls yield.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "runtime/runtime.h"

namespace drumlin::sim {

class RawConnection {
 public:
  // If it cannot connect, it behaves as a connection that the server has closed.
  RawConnection(Runtime& runtime, const Endpoint& server);

  // False: the server has closed the connection, or does not read.
  bool send(std::string_view bytes);
  // The status of the next HTTP response. 0: the connection has ended, or stayed silent.
  int read_response(Duration timeout);
  // Discards what arrives. True: the server has ended its direction within the timeout.
  bool ends_within(Duration timeout);
  // Since just before the connection was made, so never less than the server has counted.
  Duration age() const { return runtime_.clock().now() - began_; }
  Stream* stream() { return stream_.get(); }

 private:
  bool receive(Instant deadline);

  Runtime& runtime_;
  const Instant began_;
  std::unique_ptr<Stream> stream_;
  std::string received_;
  bool ended_ = true;
};

}  // namespace drumlin::sim
