// MovingFrames: a connection that this reactor carries itself, or leaves to another one, and that
// changes between the two while it is in use. No frame is lost or overtaken.
//
// It moves only between two calls of read(), so a silent connection stays where it is.
#pragma once

#include <functional>
#include <memory>

#include "rpc/frame.h"
#include "rpc/remote_frames.h"
#include "runtime/sync.h"

namespace drumlin::rpc {

class MovingFrames final : public Frames {
 public:
  // Whether the other reactor should carry the connection. Asked before each read.
  using Policy = std::function<bool()>;
  MovingFrames(Runtime& here, Runtime& there, std::unique_ptr<FrameStream> frames, Policy policy);

  Status write(std::span<Frame> frames, Instant deadline) override;
  Result<ReceivedFrame> read() override;
  bool should_yield() override;
  void close() override;

 private:
  void follow_policy();
  void take_back();

  Runtime& here_;
  Runtime& there_;
  const Policy policy_;
  // One of the two is set. A write may outlast the return of the connection, and so shares it.
  std::unique_ptr<FrameStream> local_;
  std::shared_ptr<RemoteFrames> remote_;
  bool is_writing_locally_ = false;
  bool is_called_back_ = false;
  bool is_returning_ = false;  // writes wait in `returned_`
  WaitQueue returned_;
  Status end_;  // not OK: it was closed, or could not return
};

}  // namespace drumlin::rpc
