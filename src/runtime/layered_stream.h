// Moving a stream to another reactor, also if it lies on top of another one, as TLS does.
#pragma once

#include <memory>
#include <utility>

#include "runtime/network.h"
#include "runtime/runtime.h"

namespace drumlin {

class LayeredStream : public Stream {
 public:
  // As attach_stream().
  virtual Status attach(Runtime& runtime) = 0;
};

// After Stream::detach(), on the reactor of `runtime`, whose fibers then use the stream. Does not
// yield. After a failure the stream may only be destroyed. kExhausted.
inline Status attach_stream(std::unique_ptr<Stream>& stream, Runtime& runtime) {
  if (auto* const layered = dynamic_cast<LayeredStream*>(stream.get()))
    return layered->attach(runtime);
  DRUMLIN_ASSIGN(stream, runtime.network().adopt(std::move(stream)));
  return {};
}

}  // namespace drumlin
