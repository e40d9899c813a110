// The frames of a connection whose handshake has ended.
//
// Copying, encrypting and checking the bytes of frames would soon fill the first reactor, which
// also runs the shards. So a connection of the chunk lane moves to another reactor, if the node has
// one. The first reactor then only exchanges batches of whole frames. The other lanes move if it
// has_spare_cores(), but only while it is busy, because each change of thread delays a request.
#pragma once

#include <memory>

#include "rpc/frame.h"
#include "rpc/handshake.h"
#include "runtime/runtime.h"

namespace drumlin::rpc {

struct FramesOptions {
  bool accepting = false;
  Duration patience{};  // as FrameStream::set_patience(); 0: unlimited
  BufferPool buffers = {};
  // The first reactor is busy from this share of a core on, until it uses less than half of that.
  uint32_t busy_percent = 0;
};

// For the fibers of `runtime`, the first reactor. `self` must outlive the node's reactors. If
// another reactor cannot take the stream, all calls fail. Does not yield.
std::unique_ptr<Frames> frames_for(Runtime& runtime, const Identity& self, const Session& session,
                                   std::unique_ptr<Stream> stream, const FramesOptions& options);

}  // namespace drumlin::rpc
