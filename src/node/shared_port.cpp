#include "node/shared_port.h"

#include <utility>

namespace drumlin::node {

SharedPort::SharedPort(Runtime& runtime, Endpoint endpoint)
    : runtime_(runtime),
      endpoint_(std::move(endpoint)),
      changed_(runtime.scheduler(), runtime.clock()) {}

void SharedPort::set_open(bool open) {
  open_ = open;
  if (!open && socket_) std::exchange(socket_, nullptr)->close();
  changed_.notify_all();
}

void SharedPort::close() {
  closed_ = true;
  set_open(false);
}

Result<std::unique_ptr<Stream>> SharedPort::accept() {
  while (!closed_) {
    if (!open_) {
      (void)changed_.wait();
      continue;
    }
    if (!socket_) {
      DRUMLIN_ASSIGN(socket_, runtime_.network().listen_shared(endpoint_));
    }
    const std::shared_ptr<Listener> socket = socket_;
    auto stream = socket->accept();
    if (!stream.is(Code::kCancelled)) return stream;
  }
  return Status(Code::kCancelled, "closed");
}

}  // namespace drumlin::node
